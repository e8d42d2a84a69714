#!/bin/sh
# usage: sentinel.sh DOWN_AFTER_MS [SETTING]...
# Writes node.conf. n1 is the first master, n2 its replica, and n3 their Sentinel.
down_after=$1
shift
case $OCTO_NODE in
1) printf '%s\n' 'repl-diskless-sync-delay 0' "$@" ;;
2) printf '%s\n' 'repl-diskless-sync-delay 0' "$@" 'replicaof 10.0.0.1 6379' ;;
3) printf '%s\n' 'sentinel monitor main 10.0.0.1 6379 1' 'sentinel known-replica main 10.0.0.2 6379' \
    "sentinel down-after-milliseconds main $down_after" 'sentinel failover-timeout main 10000' ;;
esac > node.conf
echo 'protected-mode no' >> node.conf
