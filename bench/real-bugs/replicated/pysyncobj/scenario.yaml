name: pysyncobj
summary: PySyncObj loses no acknowledged write, is linearizable, and recovers on every node
host: programs
nodes: 4
programs:
  spares: 1
  node: PYTHONPATH=$OCTO_FILES/python exec python3 -S $OCTO_FILES/adapter.py
  leader: is the leader
  ready: python3 -S $OCTO_FILES/admin.py ready
  workload: set
  functions: add, remove, read, local
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
  survives: clock-step
  power-losses: off  # The library syncs neither its journal nor its dump.
actions:
  snapshot: python3 -S $OCTO_FILES/admin.py snapshot
  join:
    run: python3 -S $OCTO_FILES/admin.py join
    after: start
    timeout: 10m
  leave:
    run: python3 -S $OCTO_FILES/admin.py leave
    after: stop
    timeout: 10m
