name: missing-fsync
summary: a log keeps the records that it has acknowledged
host: programs
edition: 1
nodes: 1
mix: none
faults:
  crash-at-io: on
  power-loss: on
schedule:
  down: 100ms
programs:
  node: exec $OCTO_FILES/subject
  check-node: exec $OCTO_FILES/subject check
  time: 100ms
