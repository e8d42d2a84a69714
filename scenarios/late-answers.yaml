# Messages arrive seconds late while one leader after another is isolated, so a leader gets responses from its earlier
# terms. Finally one node fails permanently, and the others must still elect a leader in time.
name: late-answers
summary: Delayed responses reach a node after it has been elected again
mix: none
faults:
  message-delayed: 15%
  partition-leader: on
  node-cut-off: on
schedule:
  window: 400ms
  partition-rate: 90%
  cut: 500ms
network:
  delay: 3s
clients:
  duration: 10s
require:
  stale-message: 10
