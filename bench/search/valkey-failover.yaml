name: valkey-failover
summary: a master of Valkey Cluster that is cut off acknowledges writes which its successor lacks
host: programs
nodes: 4
mix: none
faults:
  partition-minority: on
programs:
  node: >
    exec $OCTO_FILES/valkey/bin/valkey-server --protected-mode no --cluster-enabled yes --cluster-node-timeout 5000
    --repl-diskless-sync-delay 0
  ready: sh $OCTO_FILES/cluster.sh $OCTO_FILES/valkey/bin/valkey-cli
  workload: set
  functions: add
  clients: 1
  invoke: python3 -S $OCTO_FILES/redis_set.py
  time: 12s
  recovery: 20s
network:
  latency: 10ms
