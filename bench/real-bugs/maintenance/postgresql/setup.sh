#!/bin/sh
# Creates a database with a table of registers. Octo makes the files of `setup-once` durable, so it needs no sync.
set -e
PATH=$OCTO_FILES/conda/bin:$PATH
initdb --no-sync --no-locale --auth=trust --username=postgres --wal-segsize=1 data
cat >>data/pg_hba.conf <<END
host all all all trust
host replication all all trust
END
cat >>data/postgresql.conf <<END
listen_addresses = '*'
unix_socket_directories = ''
shared_buffers = 2MB
# A short run has checkpoints and autovacuum.
min_wal_size = 2MB
max_wal_size = 2MB
autovacuum_naptime = 2s
# The table is small, but is read through its index like a large one.
enable_seqscan = off
END
# Each recovery looks at every file, and the templates have two thirds of them.
# The workload does not use the negative keys. They give the table and its index several pages.
postgres --single -D data -c exit_on_error=on postgres <<END
UPDATE pg_database SET datistemplate = false
DROP DATABASE template0
DROP DATABASE template1
CREATE TABLE registers (key integer PRIMARY KEY, value integer NOT NULL)
ALTER TABLE registers SET (autovacuum_vacuum_threshold = 10, autovacuum_vacuum_scale_factor = 0)
ALTER TABLE registers SET (autovacuum_analyze_threshold = 20, autovacuum_analyze_scale_factor = 0)
INSERT INTO registers SELECT n, n FROM generate_series(-500, -1) n
VACUUM (ANALYZE)
END
