#!/bin/sh
# Takes the steps of the official image: it owns the data as root, and starts again as redis.
set -eu
if [ "$(id -u)" = 0 ]; then
    find . ! -user redis -exec chown redis {} +
    echo "root hands over"
    exec gosu redis "$0" "$@"
fi
umask 077
echo "runs as $(id -un)"
exec redis-server "$@"
