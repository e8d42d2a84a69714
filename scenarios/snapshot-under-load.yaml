# Snapshots take many writes to a slow disk, so commands, expiry, crashes and the leader's snapshots meet a frozen version.
name: snapshot-under-load
summary: Servers apply commands while they write snapshots
host: server
nodes: 3
operations: 600
mix: none
faults:
  power-loss: on
  kill: on
  partition-minority: on
  disk-slow: on
schedule:
  window: 400ms
  crash-rate: 15%
  partition-rate: 40%
  cut: 200ms
  damage-rate: 60%
  damage: 1s
  disk-target: same
disk:
  latency: 2ms
storage:
  snapshot-entries: 10
  keep-entries: 0
  chunk-bytes: 512B
clients:
  count: 12
  duration: 2s
  burst: 0
require:
  frozen-applied: 2000 in 50 seeds
  frozen-expired: 1 in 50 seeds
  frozen-full: 1 in 50 seeds
  frozen-offered: 1 in 50 seeds
