# A node with a slow disk has not failed, but a slow leader delays the whole cluster.
name: disk-slow
summary: Disks are temporarily slow, and single operations stall
mix: none
faults:
  disk-slow: on
  disk-stall: 0.5%
schedule:
  window: 300ms
  damage-rate: 80%
  damage: 1s
disk:
  latency: 500us
  jitter: 500us
  stall: 300ms
require:
  disk-slow: 3
  disk-stall: 5
