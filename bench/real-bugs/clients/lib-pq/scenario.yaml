name: lib-pq
summary: a sql.DB with lib/pq recovers from faults, and returns no wrong result
host: programs
nodes: 1
programs:
  client-recovery: on
  power-losses: off
  disk-errors: off
  setup-once: sh $OCTO_FILES/postgres-setup.sh
  node: rm -f data/postmaster.pid; exec bin/postgres -D data  # A kill can leave that file empty.
  workload: register
  invoke: $OCTO_FILES/bin/adapter
  concurrency: 4
  deadlines: on
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
