name: buntdb
summary: BuntDB with SyncPolicy Always keeps its transactions
host: programs
programs:
  node: exec $OCTO_FILES/bin/adapter
  workload: store
  functions: put, delete, batch, scan, compact
  concurrency: 4
  odd-inputs: empty-values, long-keys, repeated-keys
