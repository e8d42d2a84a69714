name: tarantool-checkpoint
summary: Tarantool does not sync the rename of a snapshot, and cannot start after a power loss
host: programs
nodes: 1
mix: none
faults:
  power-loss: on
programs:
  node: exec tarantool $OCTO_FILES/tarantool_server.lua
  workload: set
  functions: add
  clients: 1
  invoke: tarantool $OCTO_FILES/client.lua
  time: 10s
network:
  latency: 10ms
