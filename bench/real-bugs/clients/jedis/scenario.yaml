name: jedis
summary: threads that share a JedisPool get the results of their own commands
host: programs
nodes: 1
programs:
  client-recovery: on
  power-losses: off
  disk-errors: off
  node: exec sh $OCTO_FILES/redis.sh
  workload: register
  invoke: java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$OCTO_FILES/classes:$OCTO_FILES/lib/*" Adapter
  concurrency: 4
  deadlines: on
  clients: 2
  time: 3s
  recovery: 10s
network:
  latency: 20ms
