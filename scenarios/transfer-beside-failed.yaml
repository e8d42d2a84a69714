# Leadership transfers go on while one node of three is down. A transfer to that node may begin just after it has
# failed, and must not keep the other two from serving.
name: transfer-beside-failed
summary: Leadership transfers while a node is down for a minute
host: kernel
nodes: 3
operations: 300
mix: none
consensus:
  transfer-each: 100ms
steps:
  - at 1s stop a follower until 61s
clients:
  duration: 4s
require:
  transfer-made: 1
  transfer-failed: 1 in 10 seeds
