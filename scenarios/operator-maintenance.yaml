# Nothing fails, so every command of the operator has to succeed: transfers, rolling restarts, snapshots, and the
# removal of two of five nodes.
name: operator-maintenance
summary: An operator transfers leadership, restarts nodes and shrinks a healthy cluster
host: server
nodes: 5
operations: 300
mix: none
faults:
  operator-transfer: on
  operator-restart: on
  operator-shrink: on
  operator-snapshot: on
  operator-status: on
schedule:
  window: 100ms
require:
  operator-transfer: 2
  operator-restart: 2
  operator-shrink: 2
