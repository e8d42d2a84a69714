# Needs Debian's zookeeper and python3-kazoo.
name: zookeeper
summary: ZooKeeper keeps acknowledged nodes in kills, pauses and partitions
host: programs
edition: 1
nodes: 3
programs:
  setup: |
    echo $OCTO_NODE > myid
    printf '%s\n' tickTime=500 initLimit=10 syncLimit=4 dataDir=/octo/work clientPort=2181 admin.enableServer=false \
      server.1=n1:2888:3888 server.2=n2:2888:3888 server.3=n3:2888:3888 > zoo.cfg
  node: exec java -Xmx128m -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
  workload: set
  invoke: python3 $OCTO_FILES/zookeeper_set.py
  time: 10s
network:
  latency: 20ms
