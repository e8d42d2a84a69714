# Leaders crash from time to time. The next leader hands over once a node of higher priority has been up to date for a
# while.
name: priorities
summary: Leadership returns to nodes of higher priority after they have crashed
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
