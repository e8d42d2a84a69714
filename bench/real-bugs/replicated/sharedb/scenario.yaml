name: sharedb
summary: every replica of a ShareDB document gets each acknowledged edit, once
host: programs
nodes: 3
programs:
  node: exec node $OCTO_FILES/adapter.js
  ready: python3 -S $OCTO_FILES/admin.py ready
  workload: set
  functions: add, remove, read, local
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
  survives: clock-step
