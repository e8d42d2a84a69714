# The segments are so small, and the clients so many, that the entries which leaders replace fill a follower.
# A few seeds show the planted bug full-follower-misses-noop, in runs that do not minimize to a short plan.
name: replaced-fill-segments
summary: Leaders come and go over full logs of small segments
ceilings:
  excused: 100%
nodes: 3
operations: 400
mix: disk
faults:
  partition-leader: on
  kill: on
  disk-full: on
schedule:
  window: 200ms
  crash-rate: 50%
  partition-rate: 80%
clients:
  count: 120
  duration: 2s
workload:
  value-bytes: 1KiB
storage:
  snapshot-entries: 10
  segment-bytes: 4KiB
