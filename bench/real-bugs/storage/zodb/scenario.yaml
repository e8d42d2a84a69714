name: zodb
summary: a FileStorage keeps the commits of several threads
host: programs
edition: 1
nodes: 1
faults:
  crash-at-io: on
programs:
  survives: disk-full, disk-write-error, disk-sync-error
  node: PYTHONPATH=$OCTO_FILES/python exec $OCTO_FILES/driver work transactions 3 python3 $OCTO_FILES/adapter.py 3
  check-node: PYTHONPATH=$OCTO_FILES/python exec $OCTO_FILES/driver check transactions 3 python3 $OCTO_FILES/adapter.py 3
  time: 500ms
