# Some nodes are the better leaders, and whoever leads crashes now and then. Another one is elected, and gives the lead
# back when a better one has been up to date for a while.
name: priorities
summary: The lead returns to nodes of a higher priority after they have crashed
nodes: 5
mix: none
faults:
  power-loss: on
  message-lost: 1%
schedule:
  window: 3s
  crash-rate: 100%
  crash-target: leader
clients:
  duration: 25s
consensus:
  priorities: 5
require:
  transfer-preferred: 1
