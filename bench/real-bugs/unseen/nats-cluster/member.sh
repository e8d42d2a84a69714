#!/bin/sh
# Starts a server. One that joins gets a new name, because the cluster remembers the names that it has removed.
set -e
name=n$OCTO_NODE-0
if [ "$OCTO_JOINS" = 1 ]; then
    if [ ! -s name ]; then
        echo "n$OCTO_NODE-$(od -An -N4 -tx4 /dev/urandom | tr -d ' ')" >name.new
        sync name.new
        mv name.new name
        sync .
    fi
    name=$(cat name)
fi
for host in $OCTO_MEMBERS; do routes=$routes,nats://$host:6222; done
GOMAXPROCS=1 exec "$OCTO_FILES/bin/nats-server" --config "$OCTO_FILES/nats.conf" --name "$name" --routes "${routes#,}"
