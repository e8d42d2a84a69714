name: rabbitmq
summary: a quorum queue delivers every message that the broker has confirmed
host: programs
nodes: 1
programs:
  node: exec sh $OCTO_FILES/broker.sh
  setup-cluster: PYTHONPATH=$OCTO_FILES/python python3 -S $OCTO_FILES/adapter.py setup
  workload: queue
  functions: enqueue, dequeue, abandon
  duplicates: on
  invoke: PYTHONPATH=$OCTO_FILES/python exec python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 20s
