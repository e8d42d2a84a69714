# Nine nodes share three slots: each one that joins takes the place of a member that was removed for it. That one runs on, and
# its answers are still on their way; the new one reads in the log that its slot has voted.
name: members-replace
summary: Nodes are replaced by later ones in their slots, and run on
nodes: 9
mix: none
faults:
  power-loss: on
  kill: on
  partition-symmetric: on
  partition-leader: on
  message-lost: 1%
  message-delayed: 10%
schedule:
  window: 1500ms
  crash-rate: 40%
  partition-rate: 40%
network:
  delay: 2s
clients:
  duration: 12s
storage:
  snapshot-entries: 60
consensus:
  voters: 3
  successors: 100%
require:
  members-changed: 10
  slot-taken-over: 5 in 5 seeds
