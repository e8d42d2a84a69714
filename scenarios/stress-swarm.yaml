# Five times as long as usual, each seed with faults of its own.
name: stress-swarm
summary: 5,000 operations, and each seed chooses its faults
operations: 5000
mix: swarm
ceilings:
  excused: 80%
