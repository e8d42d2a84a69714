# Every node loses power or is killed at least 8 times.
name: crash-cycles-8
summary: Every node crashes and restarts 8 times
mix: none
crash-cycles: 8
faults:
  power-loss: on
  kill: on
  disk-sector-lost: on
  disk-sector-torn: on
schedule:
  window: 150ms              # so that 8 rounds take as long as the clients
  crash-rate: 100%
  down: 120ms
clients:
  duration: 5s
require:
  power-loss: 8
  kill: 8
