#!/bin/sh
# Creates a database with a table of registers. Octo makes the files of `setup-once` durable, so it needs no sync.
set -e
ln -s /usr/lib/postgresql/15/bin bin
bin/initdb --no-sync --no-locale --auth=trust --wal-segsize=1 data
echo "host all all all trust" >>data/pg_hba.conf
cat >>data/postgresql.conf <<END
listen_addresses = '*'
unix_socket_directories = ''
shared_buffers = 2MB
recovery_init_sync_method = syncfs
END
# Each recovery looks at every file, and the templates have two thirds of them.
bin/postgres --single -D data postgres <<END
UPDATE pg_database SET datistemplate = false
DROP DATABASE template0
DROP DATABASE template1
CREATE TABLE registers (key integer PRIMARY KEY, value integer)
END
