# Needs Debian's python3-redis. octod and octoctl are found beside octo-sim.
name: octod
summary: the real octod stays linearizable in partitions and power losses, with failing, full, slow and rotting disks
host: programs
nodes: 3
faults:
  disk-write-error: on
  disk-sync-error: on
  disk-full: on
  disk-slow: on
  disk-rot: on
  disk-unreadable: on
steps:
  - at 5800ms power off all
  - at 5900ms start
programs:
  setup-once: sh $OCTO_FILES/octod-setup.sh
  node: exec octod --config octod.yaml
  client: python3 $OCTO_FILES/octod_client.py
  clients: 3
  time: 6s
  leader: to=leader
