# Each read must see the latest write, whichever node leads.
name: reads
summary: 90 % of the operations are reads
mix: none
faults:
  partition-leader: on
  pause: 40%
schedule:
  window: 400ms
  partition-rate: 60%
  cut: 600ms
  pause: 600ms
workload:
  reads: 90%
require:
  partition-leader: 2
  pause: 2
