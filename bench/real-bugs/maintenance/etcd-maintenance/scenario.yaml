name: etcd-maintenance
summary: a single member of etcd keeps what it has acknowledged during maintenance, and so do its backups
nodes: 1
programs:
  node: >
    GOMAXPROCS=2 exec $OCTO_FILES/bin/server --data-dir data
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://n1:2379
    --snapshot-count $LOG_ENTRIES --experimental-compaction-batch-limit 4
  workload: set
  functions: add, remove, read
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 10s
actions:
  compact: python3 -S $OCTO_FILES/admin.py compact
  defragment: python3 -S $OCTO_FILES/admin.py defragment
  backup: python3 -S $OCTO_FILES/admin.py backup
vary:
  LOG_ENTRIES: [16, 100000]  # between snapshots; the second value is the default
