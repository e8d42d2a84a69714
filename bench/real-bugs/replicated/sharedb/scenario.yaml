name: sharedb
summary: every replica of a ShareDB document gets each acknowledged edit, once
host: programs
edition: 2
nodes: 3
programs:
  node: exec node $OCTO_FILES/adapter.js
  workload: set
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
