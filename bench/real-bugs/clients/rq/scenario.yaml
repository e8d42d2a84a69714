name: rq
summary: every job that RQ has accepted ends, with a status and a result that agree
host: programs
programs:
  power-losses: off
  disk-errors: off
  workload: set
  invoke: PYTHONPATH=$OCTO_FILES/python python3 $OCTO_FILES/adapter.py
  concurrency: 4
  clients: 2
  time: 3s
  recovery: 120s  # The job of a dead worker fails 60 s after its monitoring interval.
roles:
  redis:
    count: 1
    node: exec sh $OCTO_FILES/redis.sh
    serves: on
  worker:
    count: 2
    node: |
      export PYTHONPATH=$OCTO_FILES/python:$OCTO_FILES
      exec python3 $OCTO_FILES/python/bin/rq worker --url redis://$OCTO_HOSTS_REDIS \
        --worker-ttl 20 --job-monitoring-interval 5 --maintenance-interval 5
    restart: always  # A worker quits after some errors of Redis, and expects a supervisor.
network:
  latency: 20ms
