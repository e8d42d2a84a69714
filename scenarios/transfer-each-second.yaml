# Leadership goes to each node in turn, among forced elections, lost messages and crashes. The cluster must soon have a
# leader again.
name: transfer-each-second
summary: A leadership transfer every second, under faults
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
