name: nsq
summary: nsqd delivers every message that it has acknowledged
host: programs
nodes: 1
programs:
  node: |
    echo files at the start: $(ls)  # This only tells failures apart.
    exec $OCTO_FILES/bin/nsqd --mem-queue-size 0 --msg-timeout 2s
  workload: queue
  duplicates: on
  invoke: python3 -S $OCTO_FILES/adapter.py
  client-nodes: any
  load: 40/s
  survives: clock-step
  time: 5s
  recovery: 10s
