name: early-ack
summary: acknowledged writes survive the loss of the primary
host: programs
edition: 1
nodes: 2
mix: none
faults:
  kill: on
  partition-symmetric: on
  message-lost: 10%
schedule:
  window: 250ms
  crash-target: n1
  down: 200ms
  cut: 400ms
programs:
  node: exec $OCTO_FILES/subject
  invoke: exec $OCTO_FILES/subject client
  workload: set
  clients: 2
  time: 1s
  recovery: 1s
network:
  latency: 20ms
