# One server becomes a cluster of 15, as docs/kernel/running.md describes it, while nodes crash and the network splits.
name: operator-grow
summary: An operator grows a cluster from one server to 15
host: server
nodes: 15
operations: 300
mix: none
faults:
  operator-grow: on
  operator-status: on
  kill: on
  partition-minority: on
schedule:
  window: 400ms              # a new member takes up to three seconds, and faults last for at most 120 more windows
  crash-rate: 15%
  partition-rate: 15%
consensus:
  voters: 1
require:
  operator-grow: 14
