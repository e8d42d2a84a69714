# Each new leader must have every acknowledged entry.
name: crash-leader
summary: The leader crashes repeatedly
mix: none
faults:
  power-loss: on
  kill: on
schedule:
  window: 600ms              # time to elect the next one
  crash-rate: 90%
  crash-target: leader
  down: 400ms
require:
  power-loss: 2
  kill: 2
  election-won: 4
