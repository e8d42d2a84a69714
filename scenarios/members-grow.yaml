# Nodes join a single node one at a time, and are then promoted, demoted and removed. That covers clusters of one, two
# and four nodes.
name: members-grow
summary: One node becomes a cluster of up to five over lossy links
nodes: 5
mix: none
faults:
  message-lost: 25%
clients:
  duration: 10s
storage:
  snapshot-entries: 100
consensus:
  voters: 1
require:
  members-changed: 10
