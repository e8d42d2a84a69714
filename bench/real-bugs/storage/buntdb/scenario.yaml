name: buntdb
summary: BuntDB with SyncPolicy Always keeps its transactions
host: programs
nodes: 1
faults:
  crash-at-io: on
programs:
  survives: disk-full, disk-write-error, disk-sync-error
  node: exec $OCTO_FILES/driver work transactions 1 $OCTO_FILES/bin/adapter
  check-node: exec $OCTO_FILES/driver check transactions 1 $OCTO_FILES/bin/adapter
  time: 500ms
