# The disk reports success for each of these operations, so the node has to detect them itself.
name: disk-lies
summary: Disks silently lose writes, and misdirect writes and reads
mix: none
faults:
  disk-lost-write: 1%
  disk-misdirected-write: 0.5%
  disk-misdirected-read: 5%
  power-loss: on
schedule:
  window: 300ms
  crash-rate: 60%
  down: 200ms
require:
  topic-repaired: 1
  disk-lost-write: 5
  disk-misdirected-write: 1
  power-loss: 3
