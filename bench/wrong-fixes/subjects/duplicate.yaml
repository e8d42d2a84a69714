name: duplicate
summary: a log has each record once, although clients retry
host: programs
edition: 1
nodes: 1
mix: none
faults:
  message-lost: on
  kill: on
schedule:
  down: 200ms
programs:
  node: exec $OCTO_FILES/subject
  invoke: exec $OCTO_FILES/subject client
  workload: log
  clients: 2
  time: 1s
  recovery: 1s
network:
  latency: 20ms
