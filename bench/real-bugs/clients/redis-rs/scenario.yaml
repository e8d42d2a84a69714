name: redis-rs
summary: a long-lived Connection of redis-rs returns the result of each command
host: programs
nodes: 1
programs:
  client-recovery: on
  power-losses: off
  disk-errors: off
  node: exec sh $OCTO_FILES/redis.sh
  workload: register
  invoke: $OCTO_FILES/bin/adapter
  deadlines: on
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
