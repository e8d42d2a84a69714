# Needs Debian's mono-runtime, and the server in ./build-server; `../install mono` provides both.
name: mono
summary: a set on Mono, which a majority stores, loses no element in kills and partitions
host: programs
edition: 1
nodes: 3
mix: none
faults:
  kill: on
  partition-minority: on
programs:
  node: exec mono $OCTO_FILES/build-server/Server.exe
  workload: set
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 4s
network:
  latency: 10ms
