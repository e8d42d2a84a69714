# The cluster begins with three voters, and two nodes join. Members are then added, promoted, demoted or removed every
# few hundred milliseconds.
name: members-change
summary: Membership changes under load, crashes and partitions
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
