# A message between nodes takes up to a fifth of an election timeout, and nothing else limits the cluster. Again and
# again, 200 clients send one request each at the same moment, to the leader or to one follower. The seed selects the
# distance, the node, whether most requests are reads, and how long the cluster is idle. All must be served.
name: distant-burst
summary: Many clients send one request each to an idle cluster whose nodes are far apart
host: server
nodes: 3
operations: 800
mix: none
workload:
  distant-burst: on
clients:
  count: 200
storage:
  sessions: 512
  segment-bytes: 64KiB
