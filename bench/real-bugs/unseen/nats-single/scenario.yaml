name: nats-single
summary: a JetStream stream keeps the messages and the deletions that it has acknowledged
nodes: 1
programs:
  node: GOMAXPROCS=2 exec $OCTO_FILES/bin/adapter serve
  setup-cluster: GOMAXPROCS=1 $OCTO_FILES/bin/adapter create
  workload: set
  functions: add, remove, read
  invoke: GOMAXPROCS=1 exec $OCTO_FILES/bin/adapter invoke
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 10s
vary:
  MESSAGE_BYTES: [1500, 4000]  # A block file holds 32,000 bytes.
  DELETION: [plain, secure]
