name: raft-store
summary: transactions on a Raft store are strictly serializable
host: programs
edition: 2
programs:
  node: GOMAXPROCS=1 exec $OCTO_FILES/store -host n$OCTO_NODE -cluster n1,n2,n3 -joins=$OCTO_JOINS
  ready: exec $OCTO_FILES/client ready
  workload: list-append
  invoke: exec $OCTO_FILES/client
  leader: entering leader state
  survives: disk-wipe
  time: 6s
  timeout: 3s
  recovery: 15s
  long-outage: off
  ready-again: off
  last-restart: off
actions:
  transfer:
    run: exec $OCTO_FILES/client "transfer $OCTO_TARGET"
    target: follower
schedule:
  from: 300ms
network:
  latency: 5ms
  jitter: 2ms
disk:
  file-system: any
  latency: 600us
  jitter: 300us
