# The disk hangs, fails or is full, while the node's process and network keep working. The other nodes form a quorum, so
# the cluster must stay available.
name: outage-disk
summary: One disk, usually the leader's, fails permanently
nodes: 3
operations: 2000
mix: none
faults:
  disk-hung: on
  disk-dead: on
  disk-stays-full: on
schedule:
  stage-operations: 90%      # more than the leader's memory holds
clients:
  duration: 30s
