# A node with a full disk acknowledges nothing new, loses nothing, and continues when there is space again. Votes and
# commit markers have reserved space.
name: disk-full
summary: Disks are temporarily full
mix: none
faults:
  disk-full: on
schedule:
  window: 300ms
  damage-rate: 90%
  damage: 2s
storage:
  segment-bytes: 16KiB       # new ones are often needed, as
  snapshot-entries: 400      # old ones are seldom free
clients:
  burst: 0                   # small batches take more sectors
  duration: 5s
require:
  disk-full: 3
  disk-no-space: 1
