# A sector fails every read until it is rewritten. That hits one copy of an entry or a commit marker, or on a minority
# of the nodes both copies, a vote or a snapshot. The rest of the disk works, so the node must treat this as damage.
name: disk-unreadable
summary: Sectors become unreadable, in one log copy or both
nodes: 5
mix: none
faults:
  disk-unreadable: on
  disk-rot-double: on        # so that some nodes may lose data
  power-loss: on
  kill: on
schedule:
  window: 200ms
  damage-rate: 90%
  crash-rate: 30%
  down: 200ms
require:
  sector-unreadable: 2
  disk-unreadable: 3
ceilings:
  excused: 20%               # a node whose vote is unreadable stays out
