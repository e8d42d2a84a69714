name: nats-maintenance
summary: a JetStream stream keeps its messages until an operator removes them, and so do its backups
nodes: 1
programs:
  node: GOMAXPROCS=2 exec $OCTO_FILES/bin/nats-server --config $OCTO_FILES/nats.conf
  setup-cluster: python3 -S $OCTO_FILES/admin.py create
  workload: set
  functions: add, read
  invoke: python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 10s
actions:
  purge: python3 -S $OCTO_FILES/admin.py purge
  delete: python3 -S $OCTO_FILES/admin.py delete
  backup: python3 -S $OCTO_FILES/admin.py backup
vary:
  STREAM_BYTES: [120000, 100000000]  # The server gives the small stream its smallest block files, of 32,000 bytes.
