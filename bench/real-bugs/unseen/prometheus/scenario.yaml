name: prometheus
summary: the storage of Prometheus keeps the samples that it has committed, and not those that it has deleted
host: programs
nodes: 1
programs:
  node: GOMAXPROCS=2 exec $OCTO_FILES/bin/adapter -block $BLOCK -memory-snapshot=$MEMORY_SNAPSHOT -compress=$COMPRESS
  workload: set
  functions: add, remove, read
  invoke: python3 -S $OCTO_FILES/client.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  power-losses: off  # A commit is not synced, and the manual promises no durability in an outage of the node.
  time: 5s
  recovery: 10s
actions:
  snapshot: python3 -S $OCTO_FILES/client.py snapshot $OCTO_TARGET
  clean-tombstones: python3 -S $OCTO_FILES/client.py clean-tombstones $OCTO_TARGET
vary:
  BLOCK: [6, 16]
  MEMORY_SNAPSHOT: [0, 1]
  COMPRESS: [0, 1]
