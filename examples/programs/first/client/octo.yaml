name: client
summary: the client library recovers from faults, and returns no wrong reply
edition: 2  # Seeds restart and pause the server, and lose, cut and delay connections.

nodes: 1
programs:
  # EDIT: start the server that your library talks to, in the foreground and on 0.0.0.0. It has to
  # keep its data in the working directory through a kill. $OCTO_FILES is the folder of this file.
  node: exec python3 $OCTO_FILES/server.py
  workload: register  # Octo reads and writes keys, and checks that the results are linearizable.
  functions: read, write
  invoke: python3 $OCTO_FILES/client.py  # performs each operation with your library
  client-recovery: on  # That process must not exit or hang, and has to work again after the faults.
  survives: address-change  # The server may return at another address.
  load: 20/s
  power-losses: off  # The server is not under test.
  disk-errors: off
