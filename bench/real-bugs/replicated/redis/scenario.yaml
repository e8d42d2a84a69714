name: redis
summary: Redis Cluster keeps every write that a primary and its replica both have, and recovers on every node
host: programs
nodes: 6
programs:
  node: >
    exec $OCTO_FILES/conda/bin/redis-server --protected-mode no --appendonly yes --appendfsync always
    --auto-aof-rewrite-min-size 2kb --repl-diskless-sync-delay 0 --cluster-enabled yes --cluster-node-timeout 2000
  setup-cluster: >
    $OCTO_FILES/conda/bin/redis-cli --cluster create $(printf '%s:6379 ' $OCTO_ADDRESSES) --cluster-replicas 1
    --cluster-yes
  ready: |  # Each replica is in sync.
    sleep 1
    cli=$OCTO_FILES/conda/bin/redis-cli
    [ $(for node in $OCTO_ADDRESSES; do $cli -h $node info; done | grep -c state=online) = 3 ]
  workload: set
  functions: add  # A read among faults could return an add that no replica has, which a failover may drop.
  invoke: python3 -S $OCTO_FILES/client.py redis
  client-nodes: any
  load: 40/s
  survives: clock-step
actions:
  snapshot: $OCTO_FILES/conda/bin/redis-cli -e -h $OCTO_TARGET bgrewriteaof
  transfer: |  # A primary has nothing to do.
    cli="$OCTO_FILES/conda/bin/redis-cli -e -h $OCTO_TARGET"
    $cli role | grep -qx master || $cli cluster failover
