name: lone-primary
summary: acknowledged writes survive a partition and the loss of the primary
host: programs
edition: 1
nodes: 2
mix: none
faults:
  kill: on
  partition-symmetric: on
schedule:
  window: 250ms
  crash-target: n1
  down: 100ms
  cut: 800ms
programs:
  node: exec $OCTO_FILES/subject
  invoke: exec $OCTO_FILES/subject client
  workload: set
  clients: 2
  load: 40/s
  time: 1500ms
  recovery: 2s
