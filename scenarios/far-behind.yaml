# The leader takes a new snapshot before the follower has received the last. The follower gets the first snapshot, and
# then the later entries from the leader's log segments.
name: far-behind
summary: A follower catches up while writes outpace the snapshot transfer
nodes: 3
operations: 3000
mix: none
faults:
  message-lost: 1%
  disk-read-error: 0.5%
steps:
  - at 500ms stop n3
  - at 3500ms start n3
network:
  latency: 25ms
consensus:
  election-timeout: 600ms
clients:
  count: 60
  duration: 8s
  timeout: 1s
workload:
  reads: 0%
  value-bytes: 3KiB
storage:
  snapshot-entries: 50
  keep-entries: 0
require:
  snapshot-kept: 1 in 10 seeds
  entries-read-back: 5 in 10 seeds
