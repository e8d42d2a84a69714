# Each node has a clock offset, which changes at every restart.
name: clock-skew
summary: Clocks differ by up to 100 seconds
mix: none
faults:
  clock-offset: on
  kill: on                   # a restarted node has another clock
schedule:
  window: 500ms
  crash-rate: 50%
  down: 300ms
clock:
  offset: 100s
require:
  clock-offset: 5
  kill: 1
