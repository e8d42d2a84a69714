# Needs Debian's patroni, postgresql, etcd-server, python3-etcd and python3-psycopg2.
name: patroni
summary: with a synchronous replica, Patroni loses no acknowledged commit in kills and partitions
host: programs
nodes: 3
mix: none
faults:
  kill: on
  partition-leader: on
programs:
  node: exec sh $OCTO_FILES/node.sh
  ready: python3 $OCTO_FILES/client.py --create
  workload: set
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 15s
  leader: the leader with the lock
schedule:
  window: 5s
  cut: 8s
network:
  latency: 10ms
