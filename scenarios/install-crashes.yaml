# The leader is repeatedly isolated with uncommitted entries. When it returns, they are replaced, usually by a snapshot
# that ends before its log does. Crashes interrupt that.
name: install-crashes
summary: Nodes crash while a snapshot replaces the log of a former leader
nodes: 3
mix: none
faults:
  partition-leader: on
  power-loss: on
  kill: on
  crash-at-io: 0.1%
  disk-sector-lost: on
  disk-sector-torn: on
schedule:
  window: 150ms
  partition-rate: 90%
  cut: 300ms
  crash-rate: 40%
  down: 60ms
storage:
  snapshot-entries: 10
  keep-entries: 0
  segment-bytes: 16KiB
clients:
  duration: 5s
require:
  partition-leader: 5
  snapshot-installed: 1
