# Two of five nodes lose entries during repeated power losses, and discard the entries that follow. Every committed
# entry is intact on one of the other three nodes, from which both recover.
name: double-losses
summary: Two nodes lose different entries in both log copies, and recover them
nodes: 5
mix: none
faults:
  disk-rot-double: on
  power-loss: on
schedule:
  window: 300ms
  damage-rate: 90%
  crash-rate: 70%
  crash-target: turn
  down: 300ms
  rot-target: entry
clients:
  duration: 6s
storage:
  snapshot-entries: 400
require:
  recovering: 1 in 10 seeds
  recovered: 1 in 10 seeds
