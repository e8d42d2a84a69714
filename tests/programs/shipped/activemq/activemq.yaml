# Needs Debian's activemq and python3-stomp.
name: activemq
summary: a persistent queue of ActiveMQ loses no message in kills and partitions
host: programs
edition: 1
nodes: 1
mix: none
faults:
  kill: on
  partition-clients: on
programs:
  node: >-
    ACTIVEMQ_BASE=$PWD ACTIVEMQ_USER=octo ACTIVEMQ_PIDFILE=/tmp/pid
    exec activemq console broker:stomp://0.0.0.0:61613
  workload: queue
  duplicates: on
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 4s
network:
  latency: 10ms
