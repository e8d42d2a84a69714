name: tarantool-log
summary: Tarantool cannot start after a power loss during a write to its log
host: programs
edition: 1
nodes: 1
mix: none
faults:
  crash-at-io: on
programs:
  node: exec tarantool $OCTO_FILES/tarantool_server.lua
  workload: set
  functions: add
  clients: 1
  invoke: tarantool $OCTO_FILES/client.lua
  time: 10s
disk:
  file-system: ext4
network:
  latency: 10ms
