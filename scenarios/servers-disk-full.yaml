# Disks are full for long, while nodes restart and an operator asks for snapshots. Each such command has to succeed or
# fail; it must not wait for space.
name: servers-disk-full
summary: Whole servers restart and take snapshots on full disks
host: server
nodes: 3
operations: 300
mix: none
faults:
  disk-full: on
  kill: on
  operator-snapshot: on
schedule:
  window: 250ms
  crash-rate: 1%
  damage-rate: 20%
  damage: 60s
storage:
  segment-bytes: 16KiB
clients:
  duration: 40s
