# Clocks drift by up to 5 %, so timeouts expire in an unexpected order.
name: clock-drift
summary: Clocks run too fast or too slowly
mix: none
faults:
  clock-drift: 5%
  partition-leader: on       # elections are where time matters
schedule:
  window: 600ms
  partition-rate: 60%
  cut: 500ms
require:
  clock-drift: 5
  partition-leader: 1
  election-won: 2
