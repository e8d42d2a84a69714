# Disks of equal size fill up together. Writes are then refused, but commit markers, votes and boots have reserved
# space, so nodes restart, elect a leader and serve reads.
name: disks-stay-full
summary: All disks stay full, through restarts and elections
nodes: 3
mix: none
steps:
  - at 2s fill the disk of all
  - at 4s restart all
  - at 6s restart the leader
  - at 8s power off the leader for 500ms
  - at 10s restart all
  - at 12s restart the leader
  - at 14s restart all
  - at 17s restart a follower
storage:
  segment-bytes: 16KiB       # all that is prepared is soon used up
  snapshot-entries: 20
clients:
  burst: 0
  give-up: 1s
  duration: 20s
workload:
  reads: 50%
require:
  disk-no-space: 1 in 10 seeds
  no-space: 1 in 10 seeds
  election-won: 7
