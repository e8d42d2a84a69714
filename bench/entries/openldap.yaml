name: openldap
summary: three OpenLDAP providers keep the writes that they have acknowledged, and converge
edition: 2
nodes: 3
programs:
  setup: sh $OCTO_FILES/configure.sh
  node: exec /usr/sbin/slapd -f slapd.conf -h ldap://0.0.0.0:3890 -d sync,none
  ready: /usr/bin/python3 -IS $OCTO_FILES/client.py ready
  workload: set
  functions: add, remove, read, local
  invoke: /usr/bin/python3 -IS $OCTO_FILES/client.py invoke
  client-nodes: any
  load: 10/s
  recovery: 30s
  last-restart: on
  ready-again: off
faults:
  clock-offset: off
  clock-drift: off
  connection-lost: off
actions:
  modify: /usr/bin/python3 -IS $OCTO_FILES/client.py modify
vary:
  CATCH_UP: [present, sessionlog, delta]
  WRITERS: [all, one]
  CHECKPOINT: [1, 20]
