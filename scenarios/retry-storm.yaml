# Retries must not fill the log: a pending command is appended only once.
name: retry-storm
summary: Clients retry before a reply can arrive
nodes: 3
mix: none
clients:
  count: 64
  timeout: 20ms
  duration: 1s
network:
  latency: 20ms
  jitter: 2ms
require:
  duplicate-command: 100
