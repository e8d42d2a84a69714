name: jraft
summary: SOFAJRaft loses no acknowledged write, is linearizable, and recovers on every node
host: programs
edition: 2
nodes: 3
programs:
  node: exec sh $OCTO_FILES/java.sh Adapter
  workload: set
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
