# The clients need more sessions than the cluster holds, and servers that are killed leave theirs
# behind until they expire. A request that is refused for that reason must never take effect.
name: servers-sessions
summary: Whole servers with 40 clients and a table of 6 sessions
host: server
nodes: 3
operations: 600
mix: none
faults:
  kill: on
  connection-reset: on
schedule:                    # the cluster must be up long enough between kills to open sessions
  window: 500ms
  crash-rate: 50%
  down: 400ms
clients:
  count: 40
storage:
  sessions: 6
require:
  sessions-full: 5 in 5 seeds
  session-opened: 1
