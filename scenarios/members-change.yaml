# Three nodes vote at first, two join. Who votes, who learns and who belongs to the cluster at all then changes
# every few hundred milliseconds, under load, while nodes crash and links are cut.
name: members-change
summary: Nodes join, vote, learn and leave under load, crashes and partitions
nodes: 5
mix: none
faults:
  power-loss: on
  kill: on
  partition-symmetric: on
  partition-leader: on
  message-lost: 1%
schedule:
  window: 800ms
  crash-rate: 40%
  partition-rate: 40%
clients:
  duration: 12s
storage:
  snapshot-entries: 60
consensus:
  voters: 3
require:
  members-changed: 10
