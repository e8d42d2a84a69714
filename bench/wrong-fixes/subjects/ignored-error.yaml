name: ignored-error
summary: a state that was saved survives disk errors
host: programs
edition: 1
nodes: 1
mix: none
faults:
  crash-at-io: on
  power-loss: on
  disk-sync-error: on
schedule:
  down: 100ms
programs:
  node: exec $OCTO_FILES/subject
  check-node: exec $OCTO_FILES/subject check
  time: 100ms
