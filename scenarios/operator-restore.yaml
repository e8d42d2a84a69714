# One node grows into a cluster, whose members keep changing. The operator restores backups on the same computers, without
# updating their lists of nodes, and on other computers. All nodes must end up in one cluster.
name: operator-restore
summary: A cluster that has grown from one node is backed up and restored
host: server
nodes: 5
operations: 300
mix: none
faults:
  operator-grow: on
  operator-restore: on
schedule:
  window: 300ms
consensus:
  voters: 1
require:
  operator-grow: 1
  operator-restore: 1
