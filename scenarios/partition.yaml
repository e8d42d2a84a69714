# The two sides may have any size. At most one of them may make progress.
name: partition
summary: The network splits the cluster in two
mix: none
faults:
  partition-symmetric: on
schedule:
  window: 400ms
  partition-rate: 80%
  cut: 800ms                 # several election timeouts
require:
  partition-symmetric: 3
  election-won: 1
