# That node cannot read a membership entry, so the only possible change is its removal.
name: upgrade-members
summary: Membership changes while one node still runs release 0.1.0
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
