# Whole servers with the Noise transport, which only some default seeds use. Handshakes are
# interrupted by resets, partitions and restarts, and names resolve late or wrongly.
name: servers-encrypted
summary: Whole servers over encrypted connections that break
host: server
transport: noise
nodes: 3
operations: 500
mix: none
faults:
  connection-reset: on
  look-up-failed: on
  message-delayed: 1%
  partition-one-way: on
  kill: on
  pause: 10%
require:
  kill: 1
  connection-reset: 5 in 5 seeds
