# Nodes send each other requests outside the log (kernel/rpc/), through message faults, crashes, pauses and partitions.
# Each request must end once, in time, with its own response, and its handler must run at most once.
name: node-requests
summary: Remote procedure calls between nodes, under faults
mix: none
faults:
  message-lost: 2%
  message-duplicated: 5%
  message-delayed: 3%
  message-corrupted: 0.5%
  partition-symmetric: on
  partition-one-way: on
  kill: on
  power-loss: on
  pause: 10%
  clock-drift: on
schedule:
  window: 300ms
  crash-rate: 40%
  partition-rate: 30%
workload:
  node-requests: 3000
require:
  message-duplicated: 20
  power-loss: 1
  kill: 1
