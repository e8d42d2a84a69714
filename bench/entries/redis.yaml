name: redis
summary: Redis with appendfsync always keeps each element of a queue, and delivers it once
edition: 2
nodes: 1
programs:
  node: exec redis-server --protected-mode no --appendonly yes --appendfsync always
  workload: queue
  invoke: python3 $OCTO_FILES/redis_queue.py --retry
  clients: 2
  load: 40/s
  time: 3s
  recovery: 10s
  last-restart: off
network:
  latency: 10ms
