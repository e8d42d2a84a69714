# Snapshots compete with heartbeats for the bandwidth between nodes.
name: bandwidth
summary: Links have little bandwidth, so messages queue up; some are lost
mix: none
faults:
  message-lost: 2%
  kill: on                   # a restarted node has much to catch up on
schedule:
  window: 500ms
  crash-rate: 60%
  down: 600ms
network:
  latency: 1ms
  jitter: 1ms
  bandwidth: 60KiB           # per second, on each link
storage:
  snapshot-entries: 40
  keep-entries: 0
require:
  message-delayed: 100       # waited longer than a message usually takes
  message-lost: 20
  snapshot-installed: 10 in 10 seeds  # as in snapshot-laggard
