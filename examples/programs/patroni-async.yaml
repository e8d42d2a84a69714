# Needs Debian's patroni, postgresql, etcd-server, python3-etcd and python3-psycopg2. A primary that is cut off takes
# commits until it notices that, and the replica that replaces it lacks them.
name: patroni-async
summary: with asynchronous replication, Patroni loses no acknowledged commit in a failover
host: programs
mix: none
faults:
  partition-leader: on
  switchover: 20%
programs:
  ready: python3 $OCTO_FILES/patroni_client.py --create
  workload: set
  invoke: python3 $OCTO_FILES/patroni_client.py
  clients: 2
  time: 20s
  recovery: 20s
  leader: the leader with the lock
roles:
  etcd:
    count: 1
    node: exec sh $OCTO_FILES/etcd-member.sh --enable-v2
    faults: off
  db:
    count: 2
    node: exec sh $OCTO_FILES/patroni.sh false
    serves: on
actions:
  switchover: patronictl -d etcd://etcd1:2379 switchover example --force | grep Successfully
schedule:
  window: 4s
  cut: 12s
  partition-rate: 20%
network:
  latency: 10ms
