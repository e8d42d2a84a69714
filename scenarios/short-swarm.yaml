# Most bugs show within a few hundred operations, so many short runs find them sooner than a few long
# ones. A timed farm gives most of its time to this scenario and to short-servers.
name: short-swarm
summary: Short runs of a few bare kernels, and each seed chooses its faults
nodes: [3, 5]
operations: [100, 100, 200, 200, 400]
mix: swarm
ceilings:
  excused: 5%      # as in swarm
