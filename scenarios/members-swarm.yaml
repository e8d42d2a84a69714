# As members-change, and everything may fail that fails anywhere: each seed draws which kinds of fault are on.
name: members-swarm
summary: Nodes join, vote, learn and leave under every kind of fault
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
