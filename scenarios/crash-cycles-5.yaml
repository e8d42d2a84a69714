# Every node loses power or is killed at least 5 times.
name: crash-cycles-5
summary: Every node crashes and restarts 5 times
mix: none
crash-cycles: 5
faults:
  power-loss: on
  kill: on
  disk-sector-lost: on
  disk-sector-torn: on
schedule:
  window: 240ms              # so that 5 rounds take as long as the clients
  crash-rate: 100%
  down: 150ms
clients:
  duration: 5s
require:
  power-loss: 5
  kill: 5
