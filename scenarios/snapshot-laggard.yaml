# One node is down for long stretches, and far behind whenever it comes back. It has to be caught up
# with snapshots while the cluster goes on, and it crashes in the middle of that, too.
name: snapshot-laggard
summary: One node is always far behind
mix: none
faults:
  power-loss: on
schedule:
  window: 700ms
  crash-rate: 90%
  crash-target: same
  down: 1s
storage:
  snapshot-entries: 20
  keep-entries: 0
clients:
  duration: 5s
require:
  power-loss: 3
  snapshot-installed: 10 in 10 seeds  # all outages of a run may fall between the bursts of its clients
