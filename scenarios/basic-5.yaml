# A bug that needs no fault is easiest to understand here.
name: basic-5
summary: 5 nodes without faults
nodes: 5
mix: none
require:
  election-won: 1
  snapshot-saved: 1
