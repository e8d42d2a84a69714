name: zookeeper
summary: ZooKeeper loses no acknowledged write, serves fresh reads after a write, and recovers on every node
host: programs
nodes: 4
programs:
  spares: 1
  setup: |  # A joiner lists itself as an observer, so that it cannot be part of a quorum before it is added.
    set -e
    echo $OCTO_NODE >myid
    echo "dataDir=$PWD
    tickTime=200
    initLimit=10
    syncLimit=5
    cnxTimeout=1000
    fastleader.maxNotificationInterval=1000
    snapCount=$LOG_ENTRIES
    preAllocSize=8
    autopurge.purgeInterval=1
    reconfigEnabled=true
    standaloneEnabled=false
    skipACL=yes
    nio.numSelectorThreads=1
    nio.numWorkerThreads=0
    commitProcessor.numWorkerThreads=1
    admin.rateLimiterIntervalInMS=100" >zoo.cfg
    for host in $OCTO_MEMBERS; do
      [ $host = n$OCTO_NODE ] || echo "server.${host#n}=$host:2888:3888:participant;2181"
    done >>zoo.cfg
    [ $OCTO_JOINS = 0 ] && role=participant || role=observer
    echo "server.$OCTO_NODE=n$OCTO_NODE:2888:3888:$role;2181" >>zoo.cfg
  node: >
    exec sh $OCTO_FILES/java.sh -Dzookeeper.jmx.log4j.disable=true
    -Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.Leader=info
    -Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.Learner=info
    org.apache.zookeeper.server.quorum.QuorumPeerMain $PWD/zoo.cfg
  leader: LEADING - LEADER ELECTION TOOK
  setup-cluster: python3 -S $OCTO_FILES/admin.py setup
  ready: python3 -S $OCTO_FILES/admin.py ready
  workload: set
  functions: add, remove, read, local
  consistency: linearizable
  invoke: python3 -S $OCTO_FILES/client.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  restart: on-failure:3  # The manual says that a server exits after an error, and needs a supervisor.
actions:
  snapshot: python3 -S $OCTO_FILES/admin.py snapshot
  join:
    run: python3 -S $OCTO_FILES/admin.py join
    before: start
    timeout: 10m
  leave:
    run: python3 -S $OCTO_FILES/admin.py leave
    after: stop
    timeout: 10m
vary:
  LOG_ENTRIES: [16, 64]  # ZooKeeper takes a snapshot after 50 to 100 % of this number of writes.
