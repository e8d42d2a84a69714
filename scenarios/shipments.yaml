# Each transfer must arrive intact, and must resume without resending the data that has already arrived.
name: shipments
summary: Bulk transfers between nodes, under network faults and crashes
nodes: [2, 3, 5]
operations: 300
mix: none
faults:
  message-lost: 3%
  message-duplicated: 2%
  message-delayed: 2%
  message-corrupted: 1%
  kill: on
  power-loss: on
  pause: on
  partition-symmetric: on
workload:
  shipments: 24
