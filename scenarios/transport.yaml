# Messages use the authenticated transport of octod. Corrupted bytes must never reach a node, and a node must reconnect
# in time for the next election.
name: transport
summary: Encrypted connections that break, are corrupted and reconnect
transport: noise
mix: none
faults:
  message-corrupted: 0.2%    # breaks the connection
  message-lost: 1%           # is sent again, late
  message-delayed: 1%
  partition-symmetric: on
  partition-one-way: on
  kill: on
  power-loss: on
  pause: 20%
schedule:
  window: 600ms
  crash-rate: 30%
  partition-rate: 40%
  cut: 2s                    # longer than a connection stays silent
  pause: 1500ms
require:
  message-corrupted: 5
  partition-symmetric: 1
  power-loss: 1
  election-won: 1
