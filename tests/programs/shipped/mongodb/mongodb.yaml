# Needs conda-forge's mongodb 8 in ./build-conda, and Debian's python3-pymongo.
name: mongodb
summary: with majority writes and linearizable reads, a replica set of MongoDB is linearizable in kills and partitions
host: programs
nodes: 3
mix: none
faults:
  kill: on
  partition-leader: on
programs:
  node: >-
    exec $OCTO_FILES/build-conda/bin/mongod --replSet test --bind_ip_all --dbpath . --wiredTigerCacheSizeGB 0.25
    --setParameter diagnosticDataCollectionEnabled=false
  ready: python3 $OCTO_FILES/client.py --initiate
  workload: register
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 8s
  leader: Transition to primary complete
schedule:
  window: 4s
network:
  latency: 10ms
