name: bullmq
summary: BullMQ processes every job that it has accepted
host: programs
programs:
  power-losses: off
  disk-errors: off
  workload: set
  invoke: node $OCTO_FILES/adapter.js
  concurrency: 4
  clients: 2
  time: 3s
  recovery: 60s  # A worker may wait 15 s after an error, and the job of a dead one returns after its lock has expired.
roles:
  redis:
    count: 1
    node: exec sh $OCTO_FILES/redis.sh
    serves: on
  worker:
    count: 2
    node: exec node $OCTO_FILES/adapter.js worker
network:
  latency: 20ms
