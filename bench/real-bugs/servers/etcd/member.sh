#!/bin/sh
# Starts a member of etcd, which founds the cluster or joins it.
export GOMAXPROCS=1 GOGC=1000 # These save CPU time.
members=
for host in $OCTO_MEMBERS; do
    members=$members,$host=http://$host:2380
done
self=n$OCTO_NODE
# The strict check refuses a change of members until all have been connected for five seconds, and so among faults.
set -- "$OCTO_FILES/bin/server" --name "$self" --data-dir data --snapshot-count "$LOG_ENTRIES" \
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$self:2379" \
    --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "http://$self:2380" \
    --initial-cluster "${members#,}" --strict-reconfig-check=false
if [ "$OCTO_JOINS" = 0 ] || [ -d data/member/wal ]; then
    exec "$@"
fi
# A new member exits if the peer that it asks is down, or has not heard of it yet.
until "$@" --initial-cluster-state existing || [ -d data/member/wal ]; do
    sleep 1
done
