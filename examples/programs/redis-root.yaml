# Needs Debian's python3-redis, and a root with the server, which this makes at the top of the checkout:
#     mmdebstrap --variant=essential --include=redis-server bookworm build-root
name: redis-root
summary: Redis runs from a Debian root of its own, and keeps what it has acknowledged
host: programs
mix: none
faults:
  power-loss: on
roles:
  redis:
    count: 1
    root: ../../build-root
    node: exec redis-server --protected-mode no --appendonly yes --appendfsync always
programs:
  workload: set
  invoke: python3 $OCTO_FILES/redis_set.py
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 10ms
