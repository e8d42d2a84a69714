# An operator requests snapshots at any moment, also while the previous one is being sent. The cluster would take few by
# itself.
name: snapshot-asked
summary: Snapshots on request, under crashes and disk faults
mix: swarm
faults:
  power-loss: on
  disk-write-error: 1%
schedule:
  crash-rate: 20%
storage:
  snapshot-entries: 400
  snapshot-asks: 5%
require:
  snapshot-asked: 10
  power-loss: 1
ceilings:
  excused: 80%               # seeds that draw wiped or swapped disks have nodes that stay out
