name: dramatiq
summary: Dramatiq processes every message that it has accepted
host: programs
programs:
  power-losses: off
  disk-errors: off
  workload: set
  invoke: PYTHONPATH=$OCTO_FILES/python python3 $OCTO_FILES/adapter.py
  concurrency: 4
  clients: 2
  time: 3s
  recovery: 30s  # The messages of a dead worker return to the queue after the heartbeat timeout.
roles:
  redis:
    count: 1
    node: exec sh $OCTO_FILES/redis.sh
    serves: on
  worker:
    count: 2
    node: |
      export PYTHONPATH=$OCTO_FILES/python:$OCTO_FILES
      exec python3 -m dramatiq jobs --processes 1 --threads 4
    restart: on-failure  # A worker exits if it cannot reach the broker at its start.
network:
  latency: 20ms
