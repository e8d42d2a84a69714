# Each node restarts when all are ready again, as in an upgrade. Every operation must succeed.
name: rolling-restart
summary: Nodes are restarted one after the other
nodes: 5
mix: none
faults:
  kill: on
schedule:
  window: 300ms
  crash-rate: 100%
  crash-target: turn
  down: 100ms
require:
  kill: 10                   # each node twice
