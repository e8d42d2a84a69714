# A long run without a fault: segments roll over and are used again, snapshots follow each other.
name: stress-calm
summary: 5,000 operations without faults
operations: 5000
mix: none
require:
  segment-recycled: 1
  snapshot-saved: 10
