# Needs conda-forge's dotnet 8 in ./build-conda, and the server in ./build-server; `../install dotnet` makes both.
name: dotnet
summary: a set on ASP.NET Core, which a majority stores, loses no element in kills and partitions
host: programs
edition: 1
nodes: 3
mix: none
faults:
  kill: on
  partition-minority: on
programs:
  node: exec $OCTO_FILES/build-conda/lib/dotnet/dotnet $OCTO_FILES/build-server/Server.dll --urls http://*:8000
  workload: set
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 4s
network:
  latency: 10ms
