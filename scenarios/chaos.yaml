# This is the scenario reference with more of each fault.
name: chaos
summary: Every kind of fault at once, at higher rates than in 'reference'
mix: all
schedule:
  window: 150ms
  crash-rate: 40%
  partition-rate: 40%
  damage-rate: 40%
faults:
  message-lost: 3%
  message-delayed: 3%
  message-duplicated: 3%
  message-corrupted: 2%
  disk-read-error: 5%
  disk-write-error: 1%
  disk-sync-error: 1%
ceilings:
  excused: 100%              # wiped and swapped disks stay out
