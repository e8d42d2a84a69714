# Needs Debian's rabbitmq-server and python3-pika.
name: rabbitmq
summary: a quorum queue of RabbitMQ loses no confirmed message in kills and partitions
host: programs
edition: 1
nodes: 3
mix: none
faults:
  kill: on
  partition-minority: on
programs:
  aim: off
  node: |
    export RABBITMQ_CONFIG_FILE=$OCTO_FILES/rabbitmq.conf RABBITMQ_MNESIA_BASE=$PWD/data RABBITMQ_LOGS=-
    export RABBITMQ_LOG_BASE=$PWD RABBITMQ_ENABLED_PLUGINS_FILE=$PWD/plugins RABBITMQ_CONF_ENV_FILE=/dev/null
    exec /usr/lib/rabbitmq/bin/rabbitmq-server -setcookie secret +S 1 +SDio 1
  ready: python3 $OCTO_FILES/client.py --declare
  workload: queue
  duplicates: on
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 8s
schedule:
  window: 4s
network:
  latency: 10ms
