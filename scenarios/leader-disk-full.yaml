# One node's disk is full for a long time, while the others have space.
name: leader-disk-full
summary: Disks are full for half a minute, including the leader's
nodes: 3
operations: 3000
mix: none
faults:
  disk-full: on
schedule:
  window: 20s
  damage-rate: 100%
  damage: 15s
storage:
  segment-bytes: 16KiB
  snapshot-entries: 400
clients:
  duration: 100s
  give-up: 10s
require:
  disk-full: 2
