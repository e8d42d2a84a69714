name: sqlite-store
summary: SQLite keeps its transactions with synchronous=EXTRA, if it is opened again after an error
host: programs
edition: 2
programs:
  node: exec python3 $OCTO_FILES/sqlite_store.py
  workload: store
  functions: put, get, delete, batch, scan, compact
