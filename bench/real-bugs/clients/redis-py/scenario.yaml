name: redis-py
summary: tasks that share a client of redis.asyncio get the results of their own commands
host: programs
nodes: 1
programs:
  client-recovery: on
  power-losses: off
  disk-errors: off
  node: exec sh $OCTO_FILES/redis.sh
  workload: register
  functions: read, write
  invoke: PYTHONPATH=$OCTO_FILES/python python3 $OCTO_FILES/adapter.py
  concurrency: 4
  deadlines: on
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
