# This is short-swarm for whole servers.
name: short-servers
summary: Short runs of a few whole servers, and each seed chooses its faults
host: server
nodes: [3, 5]
operations: [100, 100, 200, 200, 400]
mix: swarm
ceilings:
  excused: 5%      # as in swarm
