# Unsynced sectors are kept, lost, torn or garbage, and file sizes are wrong. Recovery must distinguish a torn tail,
# which was never acknowledged, from damage to acknowledged data.
name: torn-writes
summary: Power losses tear writes
mix: none
faults:
  power-loss: on
  crash-at-io: 0.3%          # right at a disk operation
  disk-sector-lost: on
  disk-sector-torn: on
  disk-sector-garbage: on
  disk-size-wrong: on
schedule:
  window: 300ms
  crash-rate: 60%
  down: 300ms
require:
  power-loss: 3
  crash-at-io: 3
  disk-sector-torn: 2
