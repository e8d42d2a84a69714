name: sentinel-partition
summary: a master that is cut off acknowledges writes until Sentinel replaces it
host: programs
nodes: 3
mix: none
faults:
  partition-symmetric: on
programs:
  setup: sh $OCTO_FILES/sentinel.sh 5000
  node: if [ $OCTO_NODE = 3 ]; then exec redis-server ./node.conf --sentinel; else exec redis-server ./node.conf; fi
  workload: set
  functions: add
  clients: 1
  invoke: python3 -S $OCTO_FILES/redis_set.py n3
  time: 12s
  recovery: 20s
network:
  latency: 10ms
