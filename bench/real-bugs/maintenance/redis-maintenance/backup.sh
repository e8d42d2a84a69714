#!/bin/sh
# Takes a backup in one of the manual's ways, and restores it.
# No key is set twice, so a key that exists before and after the backup must be in it.
set -e
PATH=$OCTO_FILES/conda/bin:$PATH
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

cli() { redis-cli -e -h "$OCTO_TARGET" "$@"; }
status() { cli info server persistence >"$folder/status"; }
shows() { grep -qE "^($1)" "$folder/status"; }
await_end() { while status; shows "$1"; do sleep 0.1; done; }
rewrites() { grep -E '^(run_id|aof_rewrites):' "$folder/status"; }

cli keys '*' >"$folder/before"
case $1 in
rdb)
    await_end '(aof_rewrite|rdb_bgsave)_in_progress:1'
    server=$(grep ^run_id: "$folder/status")
    cli bgsave
    await_end rdb_bgsave_in_progress:1
    shows "$server"
    shows rdb_last_bgsave_status:ok
    cp dump.rdb "$folder"
    appendonly=no
    ;;
aof)
    trap 'rm -rf "$folder"; cli config set auto-aof-rewrite-percentage 100' EXIT
    cli config set auto-aof-rewrite-percentage 0
    await_end 'aof_rewrite_(in_progress|scheduled):1'
    earlier=$(rewrites)
    cp -r appendonlydir "$folder"
    # The copy is valid only if neither a restart nor another action has started a rewrite.
    status
    [ "$(rewrites)" = "$earlier" ]
    appendonly=yes
    ;;
remote)
    cli --rdb "$folder/dump.rdb"
    appendonly=no
    ;;
esac
cli keys '*' >"$folder/after"

cd "$folder"
redis-server --port 0 --unixsocket socket --save '' --appendonly "$appendonly" --appendfsync no >log 2>&1 &
copy=$!
until redis-cli -e -s socket keys '*' >restored 2>/dev/null; do
    if ! kill -0 $copy 2>/dev/null; then
        cat log
        # The faults of the node can hit this process too.
        if grep -qE 'Too many open files|Input/output error|No space left|Cannot allocate' log; then exit 1; fi
        echo "octo: violated backup the $1 backup cannot be restored"
        exit 1
    fi
    sleep 0.1
done
kill -KILL $copy
missing=$(grep -Fxf before after | grep -Fxvf restored | head -n 5 | xargs)
if [ -n "$missing" ]; then
    echo "octo: violated backup the $1 backup lacks keys; $missing"
    exit 1
fi
