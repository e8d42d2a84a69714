# Clocks drift as much as the leases allow, while leaders are isolated, paused and replaced.
name: lease-reads
summary: Lease reads and follower reads, with clock drift within the bound
mix: none
faults:
  clock-drift: 5%
  partition-leader: on
  partition-one-way: on
  pause: on
  message-lost: 1%
  message-delayed: 5%
schedule:
  window: 400ms
  partition-rate: 50%
  cut: 600ms
consensus:
  lease-drift: 5%
  transfer-each: 900ms
  pre-vote: off             # a candidate asks for votes at once, and has to be refused
clients:
  follower-reads: 30%
  duration: 8s
workload:
  reads: 60%
  read-index: 100%
  keys: 4
require:
  partition-leader: 2
  election-won: 3
  read-leased: 20
  read-followed: 5
