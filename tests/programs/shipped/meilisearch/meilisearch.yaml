# Needs conda-forge's meilisearch in ./build-conda.
name: meilisearch
summary: Meilisearch indexes every document that it has accepted, in kills and partitions
host: programs
edition: 1
nodes: 1
mix: none
faults:
  kill: on
  partition-clients: on
programs:
  node: exec $OCTO_FILES/build-conda/bin/meilisearch --http-addr 0.0.0.0:7700 --no-analytics --log-level WARN
  workload: set
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 2s
network:
  latency: 20ms
