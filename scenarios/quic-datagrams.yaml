# Datagrams are lost, reordered, duplicated and corrupted, and the MTU of a path shrinks now and then. Large values make
# messages span packets, and snapshots travel on the second connection.
name: quic-datagrams
summary: QUIC with lost, reordered, duplicated and corrupted datagrams
host: server
transport: quic
nodes: 3
operations: 400
mix: none
faults:
  message-lost: 3%
  message-delayed: 2%
  message-duplicated: 2%
  message-corrupted: 1%
  partition-one-way: on
  kill: on
workload:
  value-bytes: 3000B
storage:
  snapshot-entries: 40
  keep-entries: 4
require:
  message-lost: 10
  message-duplicated: 5
  message-corrupted: 3
