# Links between nodes pass few bytes a second, and what does not fit waits behind what was sent
# before. Snapshots compete with heartbeats; some messages are lost on top of it.
name: bandwidth
summary: Links are narrow, messages queue up and some are lost
mix: none
faults:
  message-lost: 2%
  kill: on                   # who comes back needs a lot at once
schedule:
  window: 500ms
  crash-rate: 60%
  down: 600ms
network:
  latency: 1ms
  jitter: 1ms
  bandwidth: 60KiB           # a second, of each link
storage:
  snapshot-entries: 40
  keep-entries: 0
require:
  message-delayed: 100       # waited longer than a message usually takes
  message-lost: 20
  snapshot-installed: 10 in 10 seeds  # as in snapshot-laggard
