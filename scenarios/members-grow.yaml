# A single node becomes a cluster: the others join it one after the other, over links that lose a lot, and then
# vote, learn and leave. Clusters of one, of two and of four are among them.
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
