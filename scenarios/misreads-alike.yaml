# Reads go astray in both topics, now and then at once and to the same bytes. A boot may then say that it has lost
# entries; it may not start without them and say nothing.
name: misreads-alike
summary: Reads of both topics go astray, in boot after boot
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
