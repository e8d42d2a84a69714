# This is lease-reads with many times the configured drift. A node must refuse a lease if it sees a clock exceed the
# bound.
name: lease-reads-drift
summary: Lease reads, with clock drift beyond the configured bound
mix: none
faults:
  clock-drift: 40%
  partition-leader: on
schedule:
  window: 1200ms
  partition-rate: 90%
  cut: 1s
consensus:
  election-timeout: 400ms   # long enough for others to elect and to write while a slow clock thinks of its lease
  lease-drift: 0.1%
clients:
  duration: 12s
workload:
  reads: 60%
  read-index: 100%
  keys: 4
require:
  partition-leader: 2
  lease-doubted: 1
