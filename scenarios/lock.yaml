# Clients repeatedly take a lock for up to two seconds (SET lock TOKEN NX PX). The clocks are accurate, so the property
# lock requires a single holder until the lock expires.
name: lock
summary: Leaders crash or are cut off while clients take locks that expire
mix: none
faults:
  power-loss: on
  partition-leader: on
  message-lost: 1%
  message-delayed: 2%
schedule:
  window: 700ms
  crash-target: leader
  crash-rate: 40%
  partition-rate: 40%
network:
  latency: 1ms
  jitter: 2ms
  delay: 300ms
clients:
  count: 16
  duration: 20s
workload:
  redis: 100%
require:
  power-loss: 3
  partition-leader: 3
