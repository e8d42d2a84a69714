# This long run finds bugs that need many entries, snapshots, segments or crashes.
name: stress
summary: 5,000 operations under every kind of fault
operations: 5000
mix: all
storage:
  snapshot-entries: 100
require:
  segment-recycled: 1
  snapshot-installed: 5 in 5 seeds  # where two nodes stay out, none of the others can fall behind
ceilings:
  excused: 100%              # wiped and swapped disks stay out
