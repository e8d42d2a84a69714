# Capacities differ by up to a half. The log sets the limits before the first command, so all nodes apply it alike. A
# node with less capacity halts, and restarts with more.
name: nodes-apart
summary: Nodes with different capacities, and crashes
mix: none
faults:
  power-loss: on
schedule:
  window: 400ms
  crash-rate: 50%
  down: 500ms
storage:
  room-apart: 50%
require:
  power-loss: 2
  limits-raised: 2
