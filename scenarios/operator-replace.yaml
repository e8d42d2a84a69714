# Computers are replaced one after the other, often with the same address and key, and with IDs beyond the slots. The
# operator also makes mistakes, and the leader is cut off now and then.
name: operator-replace
summary: An operator replaces nodes, with mistakes and partitions
host: server
nodes: 9
operations: 300
mix: none
faults:
  operator-replace: on
  operator-mistake: on
  operator-snapshot: on
  partition-leader: on
  power-loss: on
schedule:
  window: 200ms
  crash-rate: 10%
  partition-rate: 10%
consensus:
  voters: 5
require:
  operator-replace: 4
