# After a kill, the page cache still has what a failed sync dropped, and can hide a durable name until the power fails.
# Recovery must therefore not rely on what it last saw.
name: sync-failures
summary: Every fourth sync fails, between kills and power losses
nodes: 3
mix: none
faults:
  disk-sync-error: 25%
  disk-entry-lost: on
  disk-sector-lost: on
  disk-sector-torn: on
  crash-in-recovery: on
  crash-at-io: 0.1%
  power-loss: on
  kill: on
schedule:
  window: 150ms
  crash-rate: 90%
  down: 60ms
storage:
  snapshot-entries: 10
  keep-entries: 0
clients:
  duration: 5s
require:
  disk-sync-error: 50
  kill: 5
  power-loss: 5
