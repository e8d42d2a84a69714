name: store
summary: the store keeps what it has acknowledged
host: programs
edition: 2  # Seeds kill the process, cut power, and fail the disk.

programs:
  workload: store  # Octo writes keys, and checks them after each restart.
  # EDIT: start the adapter of your store, in any language. Its working directory is the disk.
  # $OCTO_FILES is the folder of this file.
  node: exec python3 $OCTO_FILES/adapter.py
  # EDIT: name what the adapter has. Add `compact` if the store has that, and `sync` if its writes
  # are durable only after such a call.
  functions: put, get, delete, batch, scan
