# Each start of a process selects TCP or QUIC, as when a cluster changes its transport node by node. At the end, each
# pair of nodes must use QUIC if both have it, and TCP otherwise.
name: quic-mixed
summary: Nodes that restart with TCP or with QUIC
host: server
transport: mixed
nodes: 3
operations: 400
mix: none
faults:
  kill: on
  terminate: on
  look-up-failed: on
  pause: 10%
require:
  kill: 1
