name: jsonl-db
summary: jsonl-db keeps what was in its file when that was closed and synced
host: programs
edition: 1
nodes: 1
faults:
  crash-at-io: on
programs:
  survives: disk-full, disk-write-error, disk-sync-error
  node: exec $OCTO_FILES/driver work map 1 node $OCTO_FILES/adapter.js
  check-node: exec $OCTO_FILES/driver check map 1 node $OCTO_FILES/adapter.js
  time: 500ms
