# There is no fault budget, so even a majority may lose data. The cluster need not make progress or keep what all copies
# have lost, but no node may give a wrong answer, crash, or diverge unnoticed.
name: unbounded
summary: Unlimited damage, under which no node may answer wrongly or crash
nodes: 5
mix: disk
unbounded: on
faults:
  disk-rot: on
  disk-rot-double: on
  power-loss: on
schedule:
  window: 200ms
  damage-rate: 60%
require:
  disk-rot: 1
  disk-rot-double: 1
ceilings:
  excused: 100%
