# The node's process and network keep working. A leader commits through its followers until its memory is full, and must
# then step down.
name: leader-disk-hang
summary: Single disk operations hang for seconds, including the leader's
nodes: 3
operations: 3000
mix: none
faults:
  disk-stall: 0.3%
disk:
  stall: 5s
clients:
  duration: 60s
  give-up: 10s
require:
  stepped-down-disk: 25 in 5 seeds  # now and then no long stall hits the leader
