# A node that restarts needs its own snapshot or a peer's. It must remember what it acknowledged, even if the snapshot
# is lost.
name: rot-snapshot
summary: Bit rot damages snapshots, so nodes need those of their peers
nodes: 3
mix: none
faults:
  disk-rot: on
  disk-rot-double: on
  kill: on
schedule:
  window: 100ms
  damage-rate: 95%
  crash-rate: 60%
  crash-target: follower
  down: 600ms
storage:
  snapshot-entries: 20
  keep-entries: 0
clients:
  duration: 3s
ceilings:
  excused: 20%               # a node whose vote is unreadable stays out
