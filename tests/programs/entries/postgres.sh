#!/usr/bin/env bash
# Takes the steps of the official image: it owns the data as root, starts again as postgres, and fills a new database.
set -Eeuo pipefail
mkdir -p "$PGDATA" /var/run/postgresql
chmod 700 "$PGDATA"
if [ "$(id -u)" = 0 ]; then
    chmod 3775 /var/run/postgresql
    find "$PGDATA" /var/run/postgresql ! -user postgres -exec chown postgres {} +
    echo "root hands over"
    exec gosu postgres "${BASH_SOURCE[0]}" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    initdb --auth-local=peer --auth-host=trust --wal-segsize=1 --pwfile=<(echo "$POSTGRES_PASSWORD")
    echo "host all all all trust" >>"$PGDATA/pg_hba.conf"
    pg_ctl --wait --options="-c listen_addresses=''" start
    for file in /docker-entrypoint-initdb.d/*.sql; do
        psql --set=ON_ERROR_STOP=1 --file="$file"
    done
    pg_ctl --wait --mode=fast stop
fi
echo "runs as $(id -un)"
exec "$@"
