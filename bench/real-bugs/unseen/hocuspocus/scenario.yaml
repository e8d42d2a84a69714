name: hocuspocus
summary: a Hocuspocus server keeps the changes of a document that it has stored or unloaded
host: programs
nodes: 1
programs:
  node: exec node $OCTO_FILES/server.js
  workload: set
  functions: add, remove, read
  invoke: node $OCTO_FILES/client.js
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 10s
