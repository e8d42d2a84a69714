# A bug that needs no fault is easiest to understand here.
name: basic-3
summary: 3 nodes without faults
nodes: 3
mix: none
require:
  election-won: 1
  snapshot-saved: 1
