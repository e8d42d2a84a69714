# The default seeds of octo-sim that run whole servers. Each seed chooses its faults, its clients and
# what the operator does. The scenario swarm is the same for bare kernels.
name: servers
summary: Whole servers, and each seed chooses its faults
host: server
mix: swarm
ceilings:
  excused: 5%      # as in swarm
