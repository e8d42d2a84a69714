name: raft-wal
summary: HashiCorp's Raft on raft-wal loses no acknowledged write, is linearizable, and recovers on every node
host: programs
edition: 2
nodes: 3
programs:
  node: exec $OCTO_FILES/bin/adapter
  workload: set
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/client.py lines
network:
  latency: 20ms
