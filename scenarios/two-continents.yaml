# With suitable timeouts, the cluster elects a leader once, and serves every client.
name: two-continents
summary: One node has slow, lossy links, as on another continent
nodes: 3
operations: 500
mix: none
slow-links:
  n3: 100ms
lossy-links:
  n3: 2%
consensus:
  election-timeout: 1500ms
clients:
  timeout: 2s
  give-up: 30s
  duration: 20s
require:
  message-lost: 1
  election-won: 1..3
