# This covers what the other swarms leave out: single nodes, even and large clusters, and long runs.
name: any-size
summary: Each seed chooses the engine, the cluster size, the length and the faults
host: any
nodes: [1, 2, 3, 4, 6, 7]
operations: [100, 100, 100, 300, 300, 300, 1000, 3000]
mix: swarm
ceilings:
  excused: 5%      # as in swarm
