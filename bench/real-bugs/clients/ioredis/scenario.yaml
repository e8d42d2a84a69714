name: ioredis
summary: ioredis answers every command, and a set keeps its elements
host: programs
nodes: 1
programs:
  client-recovery: on
  power-losses: off
  disk-errors: off
  node: exec sh $OCTO_FILES/redis.sh
  workload: set
  invoke: node $OCTO_FILES/adapter.js
  concurrency: 4
  deadlines: on
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
