# Every node loses power or is killed at least 10 times.
name: crash-cycles-10
summary: Every node crashes and restarts 10 times
mix: none
crash-cycles: 10
faults:
  power-loss: on
  kill: on
  disk-sector-lost: on
  disk-sector-torn: on
schedule:
  window: 110ms              # so that 10 rounds take as long as the clients
  crash-rate: 100%
  down: 100ms
clients:
  duration: 5s
require:
  power-loss: 10
  kill: 10
