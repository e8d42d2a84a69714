# Membership changes, leadership transfers, lease reads, follower reads and snapshot transfers run together. Each seed
# chooses its faults.
name: changes
summary: Membership changes, leadership transfers and all kinds of reads, under faults
nodes: [3, 5, 7]
mix: swarm
storage:
  snapshot-entries: 60
clients:
  duration: 10s
  follower-reads: 30%
consensus:
  voters: 3
  successors: 50%
  transfer-each: 1s
  lease-drift: 5%
ceilings:
  excused: 80%     # nodes with wiped or swapped disks stay out
