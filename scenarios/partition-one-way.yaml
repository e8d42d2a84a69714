# A one-way partition must not keep a working leader from serving, and a leader whose messages are lost has to notice.
name: partition-one-way
summary: Messages pass in one direction only
mix: none
faults:
  partition-one-way: on
schedule:
  window: 400ms
  partition-rate: 80%
  cut: 800ms                 # several election timeouts
require:
  stepped-down-quorum: 1
  partition-one-way: 3
  election-won: 1
