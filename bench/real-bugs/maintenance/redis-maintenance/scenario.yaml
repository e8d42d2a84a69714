name: redis-maintenance
summary: Redis with appendfsync always keeps what it has acknowledged, and its backups can be restored
host: programs
nodes: 1
programs:
  node: |  # A power loss can leave zeros at the end of the log. Redis then asks for this repair.
    PATH=$OCTO_FILES/conda/bin:$PATH
    if grep -qsaP '\x00' appendonlydir/*.incr.aof; then
      echo y | redis-check-aof --fix appendonlydir/appendonly.aof.manifest
    fi
    exec redis-server $OCTO_FILES/redis.conf --aof-use-rdb-preamble $RDB_PREAMBLE
  workload: set
  functions: add, remove, read
  invoke: python3 -S $OCTO_FILES/client.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 10s
actions:
  rewrite: $OCTO_FILES/conda/bin/redis-cli -e -h $OCTO_TARGET bgrewriteaof
  backup-rdb: {run: sh $OCTO_FILES/backup.sh rdb, on: any}
  backup-aof: {run: sh $OCTO_FILES/backup.sh aof, on: any}
  backup-remote: sh $OCTO_FILES/backup.sh remote
vary:
  RDB_PREAMBLE: ["yes", "no"]
