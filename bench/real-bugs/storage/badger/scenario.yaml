name: badger
summary: Badger keeps its synced transactions while it collects garbage in the value log
host: programs
programs:
  node: exec $OCTO_FILES/bin/adapter
  workload: store
  functions: put, delete, batch, scan, compact
  concurrency: 4
  odd-inputs: empty-values, repeated-keys
