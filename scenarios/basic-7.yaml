# A bug that needs no fault is easiest to understand here.
name: basic-7
summary: 7 nodes without faults
nodes: 7
mix: none
require:
  election-won: 1
  snapshot-saved: 1
