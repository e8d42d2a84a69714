name: go-redis
summary: goroutines that share a Client of go-redis get the results of their own commands
host: programs
nodes: 1
programs:
  client-recovery: on
  power-losses: off
  disk-errors: off
  node: exec sh $OCTO_FILES/redis.sh
  workload: register
  invoke: $OCTO_FILES/bin/adapter
  concurrency: 4
  deadlines: on
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
