name: beanstalkd
summary: beanstalkd with -f0 keeps each job that it has inserted, and no job that it has deleted
edition: 2
nodes: 1
programs:
  setup: mkdir binlog && sync
  node: exec /usr/bin/beanstalkd -b binlog -f0 -s $BINLOG_BYTES
  workload: set
  functions: add, remove, read
  consistency: linearizable
  invoke: /usr/bin/python3 -IS $OCTO_FILES/client.py
  clients: 1
  load: 20/s
  survives: clock-step
  last-restart: on
  time: 5s
  recovery: 10s
actions:
  churn: /usr/bin/python3 -IS $OCTO_FILES/client.py churn
  retry: /usr/bin/python3 -IS $OCTO_FILES/client.py retry
vary:
  BINLOG_BYTES: [4096, 16384]
