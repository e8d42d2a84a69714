name: ioredis
summary: a list that ioredis fills and empties delivers each element once
host: programs
nodes: 1
programs:
  node: exec sh $OCTO_FILES/redis.sh
  workload: queue
  invoke: node $OCTO_FILES/adapter.js
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
