# Needs Debian's etcd-server and python3-etcd3.
name: etcd-no-pre-vote
summary: Without pre-vote, a member with a very fast clock keeps etcd from electing a leader
host: programs
nodes: 3
mix: none
faults:
  clock-runs-away: on
network:
  latency: 20ms
programs:
  node: exec sh $OCTO_FILES/etcd.sh --pre-vote=false
  client: GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS=200 python3 $OCTO_FILES/etcd_failover_client.py
  clients: 1
  time: 3s
  availability: 8s
