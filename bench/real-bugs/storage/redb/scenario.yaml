name: redb
summary: redb keeps the transactions that it has committed
edition: 2
programs:
  workload: store
  node: exec $OCTO_FILES/bin/adapter
  functions: put, get, delete, batch, scan
