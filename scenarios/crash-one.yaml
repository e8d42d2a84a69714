# One node keeps losing power or being killed. The others must keep serving, and it must recover all that it
# acknowledged.
name: crash-one
summary: The same node crashes repeatedly
mix: none
faults:
  power-loss: on
  kill: on
schedule:
  window: 400ms
  crash-rate: 80%
  crash-target: same
  down: 400ms
require:
  power-loss: 2
  kill: 2
