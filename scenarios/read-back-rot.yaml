# As in far-behind, a leader reads old entries from its log for a follower that has returned. Sectors rot or
# become unreadable just before those reads. If one log copy is damaged, the leader reads the other. If both
# are, which the fault budget allows on one node, it stops reading and sends a newer snapshot.
name: read-back-rot
summary: Log sectors rot while a leader reads them for a lagging follower
nodes: 3
operations: 3000
mix: none
faults:
  disk-rot: on
  disk-rot-double: on
  disk-unreadable: on
steps:
  - at 500ms stop n3
  - at 3500ms start n3
schedule:
  damage-rate: 0%            # each kind is still scheduled once
disk:
  read-back-rot: 50%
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
  read-back-other-copy: 5 in 50 seeds
  read-back-failed: 2 in 50 seeds
ceilings:
  excused: 20%               # a node whose vote is unreadable stays out
