# A follower far away has come back, and a part of a snapshot, when its leader stands still. The next leader took
# one at the same index: it sends what is missing. Messages take their time, are lost and overtake each other.
name: handed-on
summary: Leaders change while they send a snapshot to a follower far away
nodes: 3
operations: 1200
mix: none
faults:
  message-lost: 1%
  message-delayed: 2%
steps:
  - at 500ms stop n3
  - at 4s start n3
  - at 4700ms pause leader for 3s
network:
  latency: 10ms
  jitter: 20ms
slow-links:
  n3: 120ms
consensus:
  election-timeout: 600ms
clients:
  count: 30
  duration: 12s
  timeout: 1s
workload:
  reads: 50%
  value-bytes: 400B
storage:
  snapshot-entries: 100
  keep-entries: 0
  chunk-bytes: 512B
  segment-bytes: 128KiB
require:
  snapshot-resumed: 1 in 10 seeds
  chunk-resent: 5 in 10 seeds
  snapshot-failed: ..0
