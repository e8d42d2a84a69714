# Failing disks and partitions together: the majority that is left may be the one whose disks fail.
name: io-partition
summary: Disks fail during network partitions
mix: none
faults:
  disk-read-error: 5%
  disk-write-error: 5%
  disk-sync-error: 5%
  partition-symmetric: on
  partition-leader: on
  partition-one-way: on
  power-loss: on
schedule:
  window: 400ms
  partition-rate: 60%
  crash-rate: 30%
  cut: 500ms
  down: 300ms
require:
  disk-write-error: 10
  disk-sync-error: 10
  partition-symmetric: 1
  partition-leader: 1
  partition-one-way: 1
  power-loss: 1
