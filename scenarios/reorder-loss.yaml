# A delayed message may come from an earlier term, or from before a crash.
name: reorder-loss
summary: Messages are lost, duplicated, corrupted and reordered
mix: none
faults:
  message-lost: 10%
  message-duplicated: 10%
  message-delayed: 10%
  message-corrupted: 1%
network:
  latency: 2ms
  jitter: 8ms                # reorders messages
  delay: 300ms
require:
  message-lost: 100
  message-duplicated: 100
  message-delayed: 100
  message-corrupted: 10
  message-refused: 5         # the corrupted ones
  append-overlapped: 5
