# Clusters have an even size while a node is being replaced. Odd sizes cannot show a bug that counts half of the nodes
# as a majority.
name: even-clusters
summary: Two, four or six nodes, where half of them is not a quorum
nodes: [2, 4, 6]
operations: 500
ceilings:
  excused: 80%               # seeds that draw wiped or swapped disks have nodes that stay out
