name: nedb
summary: NeDB keeps what it has compacted
host: programs
programs:
  node: exec node $OCTO_FILES/adapter.js
  workload: store
  functions: put, delete, scan, sync
  concurrency: 4
  odd-inputs: empty-values, long-keys, repeated-keys
