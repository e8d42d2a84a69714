# Partitions come and go within a few election timeouts, so the links change during an election.
name: partition-flapping
summary: Partitions begin and heal in quick succession
mix: none
faults:
  partition-flapping: on
schedule:
  window: 600ms
  partition-rate: 90%
  cut: 1s                    # six partitions in that time
require:
  partition-flapping: 3
  election-won: 1
  election-started: 3
