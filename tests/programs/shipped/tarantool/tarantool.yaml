# Needs Debian's tarantool.
name: tarantool
summary: Tarantool with one master and two replicas loses no row in kills and partitions
host: programs
edition: 1
nodes: 3
mix: none
faults:
  kill: on
  partition-minority: on
programs:
  node: exec tarantool $OCTO_FILES/server.lua
  workload: set
  invoke: tarantool $OCTO_FILES/client.lua
  time: 5s
network:
  latency: 10ms
