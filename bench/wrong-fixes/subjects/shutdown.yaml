name: shutdown
summary: acknowledged writes survive an orderly stop
host: programs
nodes: 1
mix: none
faults:
  terminate: on
schedule:
  down: 100ms
programs:
  node: exec $OCTO_FILES/subject
  invoke: exec $OCTO_FILES/subject client
  workload: set
  clients: 1
  load: 20/s
  time: 500ms
  recovery: 1s
