# A majority loses power or is killed. Nothing may be acknowledged until a quorum is back, and no acknowledged write may
# be lost.
name: crash-majority
summary: A majority crashes at once
mix: none
faults:
  majority-crash: on
  power-loss: on
  kill: on
  disk-sector-lost: on
schedule:
  window: 700ms
  crash-rate: 80%
  down: 400ms
require:
  majority-crash: 2
  election-won: 3
