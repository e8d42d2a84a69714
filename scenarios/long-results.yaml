# Long values are read through the log, and newer results evict them before a retry arrives. The retry must get its own
# result or FORGOTTEN, and never that of another command.
name: long-results
summary: Clients retry commands with long results after the replies were lost
mix: none
faults:
  message-lost: 10%
  message-delayed: 5%
  client-duplicate: 40%
  partition-leader: on
schedule:
  window: 400ms
  partition-rate: 50%
  cut: 300ms
network:
  delay: 500ms
clients:
  count: 48
  timeout: 40ms
workload:
  reads: 70%
  read-index: 20%
  value-bytes: 1KiB
require:
  duplicate-command: 20
  stale-command: 1 in 10 seeds  # where answers come late only, a client's last result is still there
