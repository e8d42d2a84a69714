# The node has the same ID, but has lost its votes and its log. The others continue without it until it is replaced.
name: disk-wiped
summary: A node restarts with an empty disk, and must not rejoin
nodes: 5
mix: none
faults:
  disk-wipe: on
  kill: on
schedule:
  window: 300ms
  damage-rate: 80%
  crash-rate: 20%
  down: 200ms
require:
  disk-wipe: 1
ceilings:
  excused: 100%              # the wiped node must stay out
