# Large values make batches long, fill segments and memory with few entries, and leave few entries in each message.
name: large-values
summary: Values of up to 3 KiB, and crashes
mix: none
faults:
  power-loss: on
  disk-sector-torn: on
schedule:
  window: 400ms
  crash-rate: 50%
  down: 500ms
workload:
  reads: 10%
  value-bytes: 3KiB
storage:
  segment-bytes: 16KiB
require:
  power-loss: 2
  segment-rolled: 20
  snapshot-saved: 5
