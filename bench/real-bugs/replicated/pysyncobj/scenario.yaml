name: pysyncobj
summary: PySyncObj loses no acknowledged write, is linearizable, and recovers on every node
host: programs
edition: 2
nodes: 3
programs:
  node: PYTHONPATH=$OCTO_FILES/python exec python3 -S $OCTO_FILES/adapter.py
  workload: set
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/client.py lines
  client-nodes: any
  load: 40/s
