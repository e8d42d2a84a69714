# The seed selects what limits the cluster (links, disks or processors), and where the clients are (at the leader, at
# one follower, or everywhere). Four clients saturate it and measure its peak. Then 200 write. They must get 80 % of
# that peak, and each of them a share.
name: overload
summary: Fifty times the clients that saturate the links, the disks or the processors
host: server
nodes: 3
operations: 6000
mix: none
workload:
  overload: on
clients:
  count: 200
storage:
  sessions: 512
  segment-bytes: 64KiB
require:
  election-won: 1..1
