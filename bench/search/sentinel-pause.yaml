name: sentinel-pause
summary: a master that wakes from a pause acknowledges writes, although it has been replaced
host: programs
nodes: 3
mix: none
faults:
  pause: on
programs:
  setup: sh $OCTO_FILES/sentinel.sh 3000
  node: if [ $OCTO_NODE = 3 ]; then exec redis-server ./node.conf --sentinel; else exec redis-server ./node.conf; fi
  workload: set
  functions: add
  clients: 1
  invoke: python3 -S $OCTO_FILES/redis_set.py n3
  time: 12s
  recovery: 20s
network:
  latency: 10ms
