name: etcd
summary: etcd's keys are linearizable, and its members recover and agree
host: programs
nodes: 4
programs:
  spares: 1
  node: exec sh $OCTO_FILES/member.sh
  leader: became leader at term
  ready: python3 -S $OCTO_FILES/admin.py ready
  workload: register
  functions: read, write, cas, delete, local
  invoke: python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 40/s
  survives: clock-step
actions:
  snapshot: python3 -S $OCTO_FILES/admin.py snapshot
  transfer: python3 -S $OCTO_FILES/admin.py transfer
  join:
    run: python3 -S $OCTO_FILES/admin.py join
    after: start
    timeout: 10m
  leave:
    run: python3 -S $OCTO_FILES/admin.py leave
    after: stop
    timeout: 10m
vary:
  LOG_ENTRIES: [4, 16]
