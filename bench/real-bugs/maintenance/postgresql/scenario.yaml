name: postgresql
summary: PostgreSQL keeps the rows that it has committed, and finds them by key, during its routine maintenance
host: programs
nodes: 1
programs:
  setup-once: sh $OCTO_FILES/setup.sh
  node: |  # A kill can leave postmaster.pid empty.
    rm -f data/postmaster.pid
    exec $OCTO_FILES/conda/bin/postgres -D data
  workload: register
  functions: read, write, cas, delete
  invoke: PYTHONPATH=$OCTO_FILES/python python3 -S $OCTO_FILES/client.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 10s
actions:  # from the manual's chapter "Routine Database Maintenance Tasks"
  vacuum: sh $OCTO_FILES/sql.sh 'VACUUM (ANALYZE) registers'
  freeze: sh $OCTO_FILES/sql.sh 'VACUUM (FREEZE) registers'
  vacuum-full: sh $OCTO_FILES/sql.sh 'VACUUM (FULL) registers'
  cluster: sh $OCTO_FILES/sql.sh 'CLUSTER registers USING registers_pkey'
  reindex: sh $OCTO_FILES/sql.sh 'REINDEX TABLE registers'
  reindex-concurrently: |  # A failed attempt leaves an invalid index, which the manual says to drop.
    sh $OCTO_FILES/sql.sh \
      "SELECT 'DROP INDEX IF EXISTS ' || indexrelid::regclass FROM pg_index WHERE NOT indisvalid \gexec" \
      'REINDEX TABLE CONCURRENTLY registers'
  backup: sh $OCTO_FILES/backup.sh
