name: server
summary: the server keeps what it has acknowledged
edition: 2
nodes: 1
programs:
  node: exec python3 $OCTO_FILES/server.py
  workload: set
  invoke: python3 $OCTO_FILES/client.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  last-restart: on
  time: 5s
  recovery: 10s
