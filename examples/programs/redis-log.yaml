# Needs Debian's redis-server and python3-redis.
name: redis-log
summary: a stream in Redis's append-only file keeps its records in order
host: programs
nodes: 1
mix: none
faults:
  kill: on
  power-loss: on
programs:
  node: exec redis-server --protected-mode no --appendonly yes --appendfsync always
  workload: log
  invoke: python3 $OCTO_FILES/redis_log.py
  clients: 2
  time: 3s
  recovery: 10s
schedule:
  down: 300ms
network:
  latency: 10ms
