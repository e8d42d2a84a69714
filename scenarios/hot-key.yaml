# Contention under crashes and message loss makes linearizability hardest to keep, and to check.
name: hot-key
summary: All clients contend for one key, mostly with writes
mix: none
faults:
  power-loss: on
  partition-leader: on
  message-lost: 3%
  client-crash: 1%
schedule:
  window: 400ms
  crash-rate: 40%
  partition-rate: 40%
  down: 300ms
  cut: 400ms
clients:
  count: 24
workload:
  keys: 1
  reads: 20%
require:
  power-loss: 1
  partition-leader: 1
  client-crash: 1
