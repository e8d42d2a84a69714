# Each command takes longer than a heartbeat interval to apply, and many arrive together. A node reports them, and
# sends and reads its messages between any two. The leader must stay.
name: slow-apply
summary: Bursts of commands that are slow to apply
host: server
nodes: 3
operations: 120
mix: none
storage:
  segment-bytes: 32KiB       # a burst would fill the smallest logs, and a leader with a full log steps down
workload:
  reads: 0%
  apply-time: 35ms
clients:
  count: 30
  burst: 1
require:
  election-won: 1..1
  apply-slow: 1
