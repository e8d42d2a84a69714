name: nedb
summary: NeDB keeps what it has compacted
host: programs
nodes: 1
faults:
  crash-at-io: on
programs:
  survives: disk-full, disk-write-error, disk-sync-error
  node: exec $OCTO_FILES/driver work map 1 node $OCTO_FILES/adapter.js
  check-node: exec $OCTO_FILES/driver check map 1 node $OCTO_FILES/adapter.js
  time: 500ms
