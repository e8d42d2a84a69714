name: nats-cluster
summary: a replicated JetStream stream keeps what it has acknowledged, and its replicas recover and agree
nodes: 4
programs:
  spares: 1
  node: exec sh $OCTO_FILES/member.sh
  leader: new stream leader
  setup-cluster: python3 -S $OCTO_FILES/admin.py create
  ready: python3 -S $OCTO_FILES/admin.py ready
  workload: set
  functions: add, remove, read, local
  invoke: python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 10/s
  survives: clock-step
actions:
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
  MESSAGE_BYTES: [200000, 100]  # A replica takes a snapshot when its Raft log has 8 MiB, which is no setting.
  READ: [subjects, consumer]
