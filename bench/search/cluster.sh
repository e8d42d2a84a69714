#!/bin/sh
# usage: cluster.sh CLI
# Makes a cluster of three masters, and n4 a replica of n1. Passes once each node serves.
set -e
if [ ! -e created ]; then
    "$1" --cluster create 10.0.0.1:6379 10.0.0.2:6379 10.0.0.3:6379 --cluster-yes
    "$1" --cluster add-node 10.0.0.4:6379 10.0.0.1:6379 --cluster-slave \
        --cluster-master-id "$("$1" -h n1 cluster myid)"
    touch created
    sleep 2
fi
for address in $OCTO_ADDRESSES; do
    "$1" -h "$address" cluster info | grep -q cluster_state:ok
done
