name: stale-read
summary: reads from a cache see all acknowledged writes
host: programs
edition: 1
nodes: 2
mix: none
faults:
  message-lost: 5%
  message-delayed: 10%
programs:
  node: exec $OCTO_FILES/subject
  invoke: exec $OCTO_FILES/subject client
  workload: set
  consistency: linearizable
  clients: 2
  time: 1s
  recovery: 1s
network:
  latency: 20ms
  delay: 150ms
