# Many clients with long commands, and little memory for the log: it is full of entries that wait for a commit
# whenever the leader changes. Both nodes are needed, so each has to find room for all that the other one holds.
name: log-full
summary: The leader changes while memory is full of entries that wait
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
