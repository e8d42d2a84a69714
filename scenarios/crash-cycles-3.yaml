# Every node loses power or is killed at least 3 times.
name: crash-cycles-3
summary: Every node crashes and restarts 3 times
mix: none
crash-cycles: 3
faults:
  power-loss: on
  kill: on
  disk-sector-lost: on
  disk-sector-torn: on
schedule:
  window: 400ms              # so that 3 rounds take as long as the clients
  crash-rate: 100%
  down: 150ms
clients:
  duration: 5s
require:
  power-loss: 3
  kill: 3
