# An upgrade that stops short of the last node, while leaders are asked for other members. The only change that can be
# made is one that removes that node: it could not read the entry.
name: upgrade-members
summary: One node stays with the first release, and members are to change
nodes: 5
mix: none
consensus:
  release: 1
  voters: 3
  transfer-each: 700ms
faults:
  kill: on
  message-lost: 2%
steps:
  - at 1s upgrade n1
  - at 2s upgrade n2
require:
  change-refused: 5 in 10 seeds
  members-changed: 1 in 30 seeds
