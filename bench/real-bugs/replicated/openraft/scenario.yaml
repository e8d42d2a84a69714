name: openraft
summary: Openraft loses no acknowledged write, is linearizable, and recovers on every node
host: programs
edition: 2
nodes: 5
programs:
  node: exec $OCTO_FILES/bin/adapter
  workload: set
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
