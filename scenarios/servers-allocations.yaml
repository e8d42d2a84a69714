# Allocations fail in the servers. A server may refuse a request or close a connection, but what it
# tells a client must be true, and it must serve again afterwards.
name: servers-allocations
summary: Whole servers whose allocations fail
host: server
nodes: 3
operations: 500
mix: none
faults:
  allocation-failed: on
  connection-reset: on       # New connections allocate.
require:
  allocation-failed: 5 in 5 seeds
