# One message with entries takes longer than an election timeout, and heartbeats wait behind it. The leader must stay.
name: large-entries
summary: Large entries on slow links
nodes: 3
operations: 60
mix: none
network:
  latency: 1ms
  jitter: 500us
  bandwidth: 16KiB
disk:
  latency: 200us
  jitter: 200us
storage:
  segment-bytes: 128KiB  # A leader whose log stays full does step down.
workload:
  reads: 0%
  value-bytes: 3KiB
clients:
  count: 5
  timeout: 10s
  give-up: 60s
require:
  election-won: 1..1
  receiving: 1
