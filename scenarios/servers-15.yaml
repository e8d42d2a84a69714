# The largest cluster that Octo supports. Every server has 14 peers, and every slot is in use.
name: servers-15
summary: 15 whole servers, with crashes and partitions
host: server
nodes: 15
operations: 300
mix: none
faults:
  kill: on
  power-loss: on
  terminate: on
  partition-symmetric: on
  partition-leader: on
  connection-reset: on
require:
  election-won: 1
