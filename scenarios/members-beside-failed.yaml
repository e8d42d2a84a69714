# The membership keeps changing while one node is down. The leader must refuse each change whose voters would need
# that node, because nothing would commit until it returns.
name: members-beside-failed
summary: Membership changes while a node is down
host: kernel
nodes: 5
operations: 500
mix: none
consensus:
  voters: 5
steps:
  - at 10ms stop n5 until 12s
clients:
  duration: 10s
require:
  change-unsafe: 1 in 20 seeds
