name: pogreb
summary: Pogreb keeps its synced writes while it compacts
programs:
  workload: store
  node: exec $OCTO_FILES/bin/adapter
  functions: put, get, delete, scan, compact
  concurrency: 4
  odd-inputs: empty-values, long-keys, repeated-keys
