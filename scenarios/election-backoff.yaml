# For 20 s no node can win an election: one is down, and one has lost its log. The node with the longest log backs off
# meanwhile. When the first returns, only that node can win, and it must not wait out its long timeout.
name: election-backoff
summary: The only node that can win has lost elections for a long time
nodes: 3
operations: 200
mix: none
steps:
  - at 1s stop n2
  - at 3s stop n3
  - at 4s start n3
  - at 4001ms erase the log of n3
  - at 24s start n2
