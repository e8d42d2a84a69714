# One operation on the volume of a node hangs for seconds, while its process and its network live on.
# A leader commits through the others until its memory is full, and then serves nobody: it has to give
# up its lead.
name: leader-disk-hang
summary: Single disk operations hang for seconds, a leader's too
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
  stepped-down-disk: 25 in 5 seeds  # now and then no long stall strikes the leader
