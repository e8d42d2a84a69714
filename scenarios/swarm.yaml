# The default seeds of octo-sim that run bare kernels. Each seed chooses the kinds of fault and their
# rates, and a fifth of the seeds have none. The scenario servers is the same for whole servers.
name: swarm
summary: Each seed chooses its faults, and one in five has none
mix: swarm
ceilings:
  excused: 5%      # the strict phase replaces the nodes that have lost their data
