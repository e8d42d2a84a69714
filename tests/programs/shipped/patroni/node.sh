#!/bin/sh
# Starts a member of etcd, and Patroni, which creates or copies the database and starts PostgreSQL.
etcd --enable-v2 --name "n$OCTO_NODE" --data-dir etcd --heartbeat-interval 300 --election-timeout 1500 \
    --initial-cluster n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380 \
    --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "http://n$OCTO_NODE:2380" \
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$OCTO_ADDRESS:2379" &
cat >patroni.yml <<END
scope: test
name: n$OCTO_NODE
etcd: {host: "$OCTO_ADDRESS:2379"}
restapi: {listen: "$OCTO_ADDRESS:8008"}
bootstrap:
  dcs: {ttl: 6, loop_wait: 1, retry_timeout: 2, synchronous_mode: true, synchronous_mode_strict: true}
  initdb: [no-sync, no-locale, data-checksums, wal-segsize: "1"]
postgresql:
  listen: $OCTO_ADDRESS:5432
  bin_dir: $(echo /usr/lib/postgresql/*/bin)
  data_dir: data
  use_pg_rewind: true
  basebackup: [no-sync, checkpoint: fast]
  authentication: {superuser: {username: octo}, replication: {username: octo}}
  pg_hba: [host all all all trust, host replication all all trust]
  parameters: {unix_socket_directories: /tmp, shared_buffers: 2MB, recovery_init_sync_method: syncfs}
END
exec patroni patroni.yml
