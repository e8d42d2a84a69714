# Clients lose their links to some or all nodes, while the nodes stay connected. Retries must not take effect twice.
name: partition-clients
summary: Partitions separate clients from nodes
mix: none
faults:
  partition-clients: on
schedule:
  window: 400ms
  partition-rate: 80%
  cut: 800ms                 # several election timeouts
require:
  partition-clients: 3
  election-won: 1
