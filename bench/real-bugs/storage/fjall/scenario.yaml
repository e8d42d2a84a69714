name: fjall
summary: Fjall keeps the batches that it commits with SyncAll
host: programs
programs:
  node: exec $OCTO_FILES/bin/adapter
  workload: store
  functions: put, delete, batch, scan
  concurrency: 4
  odd-inputs: empty-values, long-keys, repeated-keys
