# One node computes the digest of another state. It has to stop, whether it leads or follows, and has to stay stopped
# after a restart. The other nodes have to go on.
name: state-corrupted
summary: The state of one node diverges, and that node stops
host: server
nodes: 3
operations: 200
mix: none
faults:
  state-corrupted: on
clients:
  duration: 5s
require:
  state-corrupted: 1
