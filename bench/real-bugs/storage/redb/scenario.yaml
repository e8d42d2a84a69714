name: redb
summary: redb keeps the transactions that it has committed
programs:
  workload: store
  node: exec $OCTO_FILES/bin/adapter
  functions: put, get, delete, batch, scan
  concurrency: 4
  odd-inputs: empty-values, long-keys, repeated-keys
