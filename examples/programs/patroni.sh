#!/bin/sh
# Starts Patroni, which creates or copies the database. The argument says whether replication is synchronous.
cat >patroni.yml <<END
scope: example
name: $(hostname)
etcd: {host: "$OCTO_HOSTS_ETCD:2379"}
restapi: {listen: "$OCTO_ADDRESS:8008"}
bootstrap:
  initdb: [no-sync, no-locale, data-checksums, wal-segsize: "1"]
  dcs: {synchronous_mode: $1, synchronous_mode_strict: $1, ttl: 6, loop_wait: 1, retry_timeout: 2}
postgresql:
  data_dir: data
  bin_dir: $(echo /usr/lib/postgresql/*/bin)
  listen: $OCTO_ADDRESS:5432
  parameters: {shared_buffers: 2MB, unix_socket_directories: /tmp, recovery_init_sync_method: syncfs}
  pg_hba: [host all all all trust, host replication all all trust]
  authentication: {superuser: {username: octo}, replication: {username: octo}}
  basebackup: [no-sync, checkpoint: fast]
  use_pg_rewind: true
END
exec patroni patroni.yml
