# Many clients send long commands, and the log has little memory. The quorum needs both nodes, so each must find space
# for all entries of the other.
name: log-full
summary: The leader changes while the in-memory log is full of uncommitted entries
nodes: 2
operations: 600
mix: none
faults:
  kill: on
  partition-leader: on
  partition-one-way: on
schedule:
  window: 200ms
  crash-rate: 50%
  partition-rate: 80%
clients:
  count: 120
  duration: 3s
workload:
  value-bytes: 3KiB
storage:
  segment-bytes: 4KiB        # memory holds no more than the segments can
  snapshot-entries: 10
  keep-entries: 64
require:
  log-full: 10 in 10 seeds
