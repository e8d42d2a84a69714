# A node is stopped for a new disk, the leader loses its link to another, a third has its clock corrected, and all are
# restarted. Each step is harmless alone, and their combination must be too.
name: maintenance
summary: Nodes are stopped, partitioned and restarted at fixed times
mix: none
steps:
  - at 1s stop n2
  - at 2s cut the leader from a follower until 4s
  - at 3s step the clock of n4 by -30s
  - at 5s start n2
  - at 6s fill the disk of the leader for 1s
  - at 7500ms restart the leader
  - at 8s power off a follower for 500ms
  - at 10s restart all
require:
  kill: 7
  election-won: 3
