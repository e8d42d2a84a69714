# Bit rot hits an entry, a commit marker, a vote or a snapshot: one copy, or both on a minority of the nodes. A node
# repairs itself from its other copy or from its peers, and never treats damaged data as absent.
name: disk-rot
summary: Bit rot damages one log copy or both
nodes: 5
mix: none
faults:
  disk-rot: on
  disk-rot-double: on
  power-loss: on
  kill: on
schedule:
  window: 200ms
  damage-rate: 90%
  crash-rate: 30%
  down: 200ms
require:
  topic-repaired: 1
  disk-rot: 3
  disk-rot-double: 2
ceilings:
  excused: 20%               # a node whose vote is unreadable stays out
