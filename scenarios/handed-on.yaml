# A follower has part of a snapshot when its leader pauses. The next leader has a snapshot at the same index, and sends
# the rest. Messages are slow, lost and reordered.
name: handed-on
summary: The leader changes during a snapshot transfer to a distant follower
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
