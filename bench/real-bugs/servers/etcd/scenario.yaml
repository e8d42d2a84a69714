name: etcd
summary: etcd's keys are linearizable, and it recovers on every node
host: programs
edition: 2
nodes: 3
programs:
  node: >
    exec $OCTO_FILES/bin/server --name n$OCTO_NODE --data-dir data --snapshot-count 50
    --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://n$OCTO_NODE:2379
    --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://n$OCTO_NODE:2380
    --initial-cluster n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
  workload: register
  invoke: python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 40/s
