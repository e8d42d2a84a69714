# Needs Debian's mariadb-server, galera-4, rsync, lsof and python3-pymysql.
name: galera
summary: MariaDB with Galera loses no acknowledged commit in kills and partitions
host: programs
nodes: 3
mix: none
faults:
  kill: on
  partition-minority: on
programs:
  # Only n1 gets a database. The others copy it with rsync when they join.
  setup-once: |
    mkdir data
    [ $OCTO_NODE != 1 ] || mariadb-install-db --defaults-file=$OCTO_FILES/my.cnf --wsrep-on=OFF
  node: |
    [ $OCTO_NODE != 1 ] || [ -e data/grastate.dat ] || first=--wsrep-new-cluster
    exec mariadbd --defaults-file=$OCTO_FILES/my.cnf --wsrep-node-address=$OCTO_ADDRESS $first
  ready: python3 $OCTO_FILES/client.py --create
  workload: set
  invoke: python3 $OCTO_FILES/client.py
  clients: 2
  time: 10s
schedule:
  window: 5s
network:
  latency: 10ms
