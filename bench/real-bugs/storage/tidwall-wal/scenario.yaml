name: tidwall-wal
summary: the log keeps its synced writes and truncations
host: programs
edition: 1
nodes: 1
faults:
  crash-at-io: on
programs:
  survives: disk-full, disk-write-error, disk-sync-error
  node: exec $OCTO_FILES/driver work log 1 $OCTO_FILES/bin/adapter
  check-node: exec $OCTO_FILES/driver check log 1 $OCTO_FILES/bin/adapter
  time: 500ms
