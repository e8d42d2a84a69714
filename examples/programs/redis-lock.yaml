# Needs Debian's redis-server and python3-redis. A holder cannot know that its lease has ended.
name: redis-lock
summary: a lock with a lease has two holders when one is slow
host: programs
nodes: 1
mix: none
faults:
  power-loss: on
programs:
  node: exec redis-server --protected-mode no --appendonly yes --appendfsync always
  workload: lock
  invoke: python3 $OCTO_FILES/redis_lock.py
  clients: 2
  time: 3s
  recovery: 10s
schedule:
  down: 300ms
network:
  latency: 10ms
