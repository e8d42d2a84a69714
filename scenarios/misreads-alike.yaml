# Sometimes both reads return the same wrong bytes. A boot may then report lost entries, but must not silently start
# without them.
name: misreads-alike
summary: Reads of both log copies are misdirected during recovery
nodes: 3
operations: 400
mix: none
unbounded: on
faults:
  disk-misdirected-read: 5%
  disk-short-read: 20%
  kill: on
  power-loss: on
schedule:
  window: 100ms
  crash-rate: 90%
  down: 30ms
clients:
  duration: 3s
require:
  damage-reread: 10 in 10 seeds
ceilings:
  excused: 100%              # as in unbounded
