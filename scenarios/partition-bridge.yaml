# Some nodes bridge two sides, or each node reaches only its neighbours. Majorities overlap in single nodes.
name: partition-bridge
summary: Partial partitions, in which some nodes reach both sides
mix: none
faults:
  partition-bridge: on
schedule:
  window: 400ms
  partition-rate: 80%
  cut: 800ms                 # several election timeouts
require:
  partition-bridge: 3
  election-won: 1
