# This is members-change with any kind of fault.
name: members-swarm
summary: Membership changes, with faults that each seed chooses
nodes: 5
mix: swarm
storage:
  snapshot-entries: 60
consensus:
  voters: 3
ceilings:
  excused: 80%     # nodes with wiped or swapped disks stay out
require:
  members-changed: 15 in 5 seeds  # a few seeds have no leader to ask as long as their faults last
