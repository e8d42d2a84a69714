# Nine nodes share three slots. A removed node's responses are still in flight when its successor joins, and the
# successor reads in the log that its slot has been a voter.
name: members-replace
summary: New members reuse the slots of removed nodes that keep running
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
