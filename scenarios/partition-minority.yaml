# A minority is cut off: the majority has to go on, and the minority to catch up afterwards.
name: partition-minority
summary: A minority is isolated, and then catches up
mix: none
faults:
  partition-minority: on
schedule:
  window: 400ms
  partition-rate: 80%
  cut: 800ms                 # several election timeouts
require:
  partition-minority: 3
  election-won: 1
