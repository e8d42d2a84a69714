# Needs Debian's redis-server and python3-redis. A resource can refuse the holder with the older token.
name: redis-lock-fencing
summary: the fencing tokens of a lock with a lease always rise
host: programs
nodes: 1
mix: none
faults:
  power-loss: on
programs:
  node: exec redis-server --protected-mode no --appendonly yes --appendfsync always
  workload: lock
  invoke: python3 $OCTO_FILES/redis_lock.py --fencing
  clients: 2
  time: 3s
  recovery: 10s
schedule:
  down: 300ms
network:
  latency: 10ms
