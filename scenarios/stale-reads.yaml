# Clients read without log entries, while leaders are replaced without knowing it. A late or duplicated confirmation of
# leadership must not confirm a new read.
name: stale-reads
summary: Reads at deposed leaders, with delayed and duplicated messages
mix: none
faults:
  partition-leader: on
  partition-one-way: on
  pause: on
  message-lost: 2%
  message-duplicated: 10%
  message-delayed: 10%
schedule:
  window: 400ms
  partition-rate: 60%
  cut: 600ms
network:
  delay: 500ms          # longer than an election takes
workload:
  reads: 60%
  read-index: 100%
  keys: 4
require:
  partition-leader: 2
  election-won: 3
  read-served: 50
