name: hashicorp-raft
summary: HashiCorp's Raft loses no acknowledged write, is linearizable, and recovers on every node
host: programs
nodes: 4
programs:
  spares: 1
  node: exec $OCTO_FILES/bin/adapter
  leader: is the leader
  ready: python3 -S $OCTO_FILES/admin.py ready
  workload: set
  functions: add, remove, read, local
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
  survives: clock-step
actions:
  snapshot: python3 -S $OCTO_FILES/admin.py snapshot
  transfer: python3 -S $OCTO_FILES/admin.py transfer
  join:
    run: python3 -S $OCTO_FILES/admin.py join
    before: start
    timeout: 10m
  leave:
    run: python3 -S $OCTO_FILES/admin.py leave
    after: stop
    timeout: 10m
vary:
  LOG_ENTRIES: [4, 16]
