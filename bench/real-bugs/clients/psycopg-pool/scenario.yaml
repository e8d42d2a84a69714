name: psycopg-pool
summary: threads that share a ConnectionPool of Psycopg get the results of their own queries
host: programs
nodes: 1
programs:
  client-recovery: on
  power-losses: off
  disk-errors: off
  setup-once: sh $OCTO_FILES/postgres-setup.sh
  node: rm -f data/postmaster.pid; exec bin/postgres -D data  # A kill can leave that file empty.
  workload: register
  invoke: PYTHONPATH=$OCTO_FILES/python python3 $OCTO_FILES/adapter.py
  concurrency: 4
  deadlines: on
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
