# A rolling upgrade from the first release, whose own kernel runs here. Meanwhile either release may lead and send its
# snapshots to the other. Log time and opened sessions, which the first one cannot read, must wait for the last node.
name: upgrade
summary: A rolling upgrade from release 0.1.0, under crashes and partitions
nodes: 3
mix: none
consensus:
  release: 1
storage:
  snapshot-entries: 40
faults:
  kill: on
  power-loss: on
  partition-leader: on
  message-lost: 2%
  message-duplicated: 2%
  client-crash: 2%
steps:
  - at 2s upgrade n1
  - at 4s upgrade n2
  - at 6s upgrade n3
require:
  snapshot-installed: 5 in 10 seeds
  session-opened: 1 in 10 seeds
