name: mapdb
summary: MapDB keeps its commits
host: programs
edition: 1
nodes: 1
faults:
  crash-at-io: on
programs:
  survives: disk-full, disk-write-error, disk-sync-error
  node: exec $OCTO_FILES/driver work transactions 1 sh $OCTO_FILES/adapter.sh
  check-node: exec $OCTO_FILES/driver check transactions 1 sh $OCTO_FILES/adapter.sh
  time: 1s
