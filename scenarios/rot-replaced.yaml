# A former leader replaces its uncommitted entries, and soon loses power or both copies of the newest ones. Its latest
# acknowledgement counts, although that is of a shorter log.
name: rot-replaced
summary: Bit rot hits entries that have just replaced others
nodes: 3
mix: none
faults:
  disk-rot-double: on
  partition-leader: on
  power-loss: on
  kill: on
schedule:
  window: 100ms
  damage-rate: 90%
  partition-rate: 80%
  cut: 200ms
  down: 60ms
  crash-truncating-rate: 60%
require:
  disk-rot-double: 2
  partition-leader: 2
ceilings:
  excused: 20%               # a node whose vote is unreadable stays out
