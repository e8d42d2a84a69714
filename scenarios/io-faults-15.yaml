# After a failed sync, the pages may be dropped, or stay readable without being durable. Only a power loss reveals that.
name: io-faults-15
summary: 15 % of reads, writes and syncs fail, with power losses
mix: none
faults:
  disk-read-error: 15%
  disk-write-error: 15%
  disk-sync-error: 15%
  disk-sector-torn: on
  power-loss: on
schedule:
  window: 300ms
  crash-rate: 40%
  down: 300ms
require:
  disk-read-error: 5
  disk-write-error: 20
  disk-sync-error: 20
  power-loss: 2
  flush-failed: 10
