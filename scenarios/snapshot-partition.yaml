# The isolated nodes can then catch up only from a snapshot.
name: snapshot-partition
summary: The majority compacts its log during a partition
mix: none
faults:
  partition-minority: on
  message-lost: 2%           # chunks of snapshots among them
schedule:
  window: 700ms
  partition-rate: 90%
  cut: 1s
storage:
  snapshot-entries: 20
  keep-entries: 0
clients:
  duration: 4s
require:
  partition-minority: 3
  snapshot-saved: 20
  snapshot-installed: 1
