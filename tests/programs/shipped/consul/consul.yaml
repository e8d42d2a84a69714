# Needs conda-forge's consul in ./build-conda.
name: consul
summary: Consul's consistent reads and its writes are linearizable in kills and partitions
host: programs
edition: 1
nodes: 3
mix: none
faults:
  kill: on
  partition-leader: on
programs:
  node: >-
    exec $OCTO_FILES/build-conda/bin/consul agent -server -bootstrap-expect 3 -data-dir data -client 0.0.0.0
    -retry-join n1 -retry-interval 1s -hcl 'performance { raft_multiplier = 1 }' -hcl 'disable_update_check = true'
  workload: register
  functions: read, write
  invoke: python3 $OCTO_FILES/client.py
  time: 8s
  leader: cluster leadership acquired
network:
  latency: 10ms
