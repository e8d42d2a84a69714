name: chitchat
summary: every node of a Chitchat cluster learns the current keys of every other
host: programs
nodes: 3
programs:
  node: exec $OCTO_FILES/bin/adapter
  ready: $OCTO_FILES/bin/adapter ready
  workload: set
  functions: add, remove, read, local
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
  survives: clock-step
  power-losses: off  # Chitchat has no storage, so faults of the disk would test only the adapter.
  disk-errors: off
vary:
  TOMBSTONE_SECONDS: [1, 4]
  VALUE_BYTES: [16, 2000]  # With the latter, a node's state does not fit into one datagram.
