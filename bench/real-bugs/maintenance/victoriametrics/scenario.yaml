name: victoriametrics
summary: VictoriaMetrics keeps the samples that it has imported, and not the series that it has deleted
host: programs
nodes: 1
programs:
  node: exec sh $OCTO_FILES/server.sh data 0.0.0.0:8428
  workload: set
  functions: add, remove, read
  invoke: python3 -S $OCTO_FILES/client.py
  client-nodes: any
  # "The last few seconds of inserted data may be lost on unclean shutdown." Two buffers each take up to two ticks.
  may-lose: 10s
  load: 15/s
  survives: clock-step
  disk-errors: off  # It panics after one and loses its buffers, as it may, but may-lose excuses no exit.
  time: 20s  # It has to exceed may-lose.
  recovery: 30s  # Queries show new samples only after some seconds.
actions:
  merge: curl -fsS -m 5 http://$OCTO_TARGET:8428/internal/force_merge
  backup: {run: python3 -S $OCTO_FILES/backup.py, on: n1}
vary:
  DISABLE_MMAP: [0, 1]
