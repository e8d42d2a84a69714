# Needs Debian's erlang-base and erlang-mnesia.
# Mnesia cannot merge the sides of a partition. These partitions end before Erlang's timeout of 60 s notices them.
name: mnesia
summary: Mnesia's transactions on a majority are serializable in kills and short partitions
host: programs
edition: 1
nodes: 3
mix: none
faults:
  kill: on
  partition-minority: on
programs:
  setup-once: erlc $OCTO_FILES/store.erl
  node: exec erl -sname db -setcookie secret -noinput +sbwt none +sbwtdcpu none +sbwtdio none -s store
  workload: list-append
  isolation: serializable
  invoke: python3 $OCTO_FILES/client.py
  time: 10s
network:
  latency: 5ms
