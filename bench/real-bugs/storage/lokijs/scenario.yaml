name: lokijs
summary: LokiJS keeps what it has saved, once that is synced
programs:
  workload: store
  node: exec node $OCTO_FILES/adapter.js
  functions: put, get, delete, scan, sync
  odd-inputs: empty-values, long-keys, repeated-keys
