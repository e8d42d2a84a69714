# Five nodes tolerate two failures, so the remaining three are the only quorum.
name: crash-double
summary: Two of five nodes crash at the same moment
nodes: 5
mix: none
faults:
  power-loss: on
  kill: on
schedule:
  window: 600ms
  crash-rate: 80%
  crash-count: 2
  down: 400ms
require:
  power-loss: 2
  kill: 2
  election-won: 2
