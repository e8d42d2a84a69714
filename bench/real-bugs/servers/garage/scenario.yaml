name: garage
summary: a bucket of Garage with three replicas lists what it has acknowledged, and recovers on every node
host: programs
nodes: 3
programs:
  setup-once: sh $OCTO_FILES/setup.sh
  node: exec $OCTO_FILES/conda/bin/garage -c garage.toml server
  setup-cluster: python3 -S $OCTO_FILES/adapter.py form
  ready: python3 -S $OCTO_FILES/adapter.py ready
  workload: set
  functions: add, remove, read
  invoke: python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 40/s
  survives: clock-step
actions:
  snapshot: python3 -S $OCTO_FILES/adapter.py snapshot
