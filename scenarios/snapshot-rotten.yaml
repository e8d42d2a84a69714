# The log is compacted while nodes are down, and the leader's snapshot rots after it was verified. No new writes arrive
# that would trigger another snapshot.
name: snapshot-rotten
summary: Bit rot damages the snapshot that a follower needs
mix: none
faults:
  disk-rot-double: on
  kill: on
schedule:
  window: 400ms
  from: 800ms
  to: 6s
  damage-rate: 60%
  rot-target: snapshot
  crash-rate: 60%
  crash-target: follower
  down: 3s
storage:
  snapshot-entries: 300
  keep-entries: 0
clients:
  duration: 1500ms
ceilings:
  excused: 20%               # a node whose log began with the snapshot that rotted stays out
