# The node cannot receive, cannot send, or reaches only clients. The other nodes form a quorum, so the cluster must stay
# available.
name: outage-network
summary: The network of one node, usually the leader, fails permanently
mix: none
faults:
  node-deaf: on
  node-mute: on
  node-alone: on
  node-cut-off: on
schedule:
  stage-operations: 50%
clients:
  duration: 10s
