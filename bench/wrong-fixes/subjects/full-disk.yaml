name: full-disk
summary: acknowledged writes survive a full disk and a restart
host: programs
edition: 1
nodes: 1
mix: none
faults:
  kill: on
  disk-full: on
schedule:
  window: 250ms
  down: 100ms
programs:
  node: exec $OCTO_FILES/subject
  invoke: exec $OCTO_FILES/subject client
  workload: set
  clients: 1
  load: 40/s
  time: 1s
  recovery: 1s
