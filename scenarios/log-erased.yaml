# A follower loses its whole log and catches up under the same leader. When that leader fails, the two remaining nodes
# must elect another one.
name: log-erased
summary: A follower loses its log, and later the leader fails
nodes: 3
operations: 400
mix: none
steps:
  - at 2s erase the log of a follower
  - at 5s stop the leader until 40s
clients:
  duration: 8s
require:
  election-won: 2..4
  floor-learned: 1
