# This happens when a virtual machine miscounts its ticks. The other nodes form a quorum, so the cluster must stay
# available.
name: outage-clock
summary: One clock, usually the leader's, runs far too fast or too slowly
mix: none
faults:
  clock-runs-away: on
schedule:
  stage-operations: 50%
clients:
  duration: 10s
