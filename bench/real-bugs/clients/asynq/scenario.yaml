name: asynq
summary: Asynq processes every task that it has accepted
host: programs
programs:
  power-losses: off
  disk-errors: off
  workload: set
  invoke: $OCTO_FILES/bin/adapter
  concurrency: 4
  clients: 2
  time: 3s
  recovery: 180s  # Once a minute, a server recovers the tasks whose deadline passed 30 s ago.
roles:
  redis:
    count: 1
    node: exec sh $OCTO_FILES/redis.sh
    serves: on
  worker:
    count: 2
    node: exec $OCTO_FILES/bin/adapter worker
network:
  latency: 20ms
