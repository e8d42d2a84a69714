# A pause is like a long garbage collection: a leader resumes without knowing that it has been replaced.
name: pauses
summary: Processes are paused, especially leaders
mix: none
faults:
  pause: 70%                 # chance of each window
schedule:
  window: 400ms
  pause: 800ms
require:
  pause: 3
  election-won: 2
