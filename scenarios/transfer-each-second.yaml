# Each second the leader is asked to hand over, to one node after the other, while nodes are also asked
# to stand for election, messages are lost, and nodes crash: somebody always leads soon.
name: transfer-each-second
summary: The lead is handed over each second, under faults
mix: none
faults:
  message-lost: 1%
  message-delayed: 2%
  partition-minority: on
  power-loss: on
schedule:
  window: 1s
  crash-rate: 20%
  partition-rate: 20%
consensus:
  transfer-each: 1s
  campaign-each: 700ms
clients:
  duration: 20s
require:
  transfer-made: 4
  transfer-refused: 1
