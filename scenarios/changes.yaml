# All that changes a cluster while it serves, at once: members come and go, the lead is handed over, reads are answered by
# lease and at followers, and who was away is sent a snapshot, while each seed draws what fails.
name: changes
summary: Members change, leaders hand over, all kinds of reads, under every kind of fault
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
