# Every leader loses power as soon as it is elected. Each leaves a no-op, until the logs have no space for another one.
# When the faults end, the next leader must commit without an entry of its own.
name: noops-fill-the-log
summary: Short-lived leaders fill the log with uncommitted no-ops
nodes: [1, 2, 3]
operations: 50
mix: none
faults:
  kill: on
schedule:
  crash-elected-rate: 100%
  to: 50s                    # The segments hold the boots of that time (docs/kernel/guarantees.md).
clients:
  count: 2
  duration: 50s
storage:
  segment-bytes: 2KiB        # The log then holds 64 entries.
require:
  log-full: 1 in 10 seeds
