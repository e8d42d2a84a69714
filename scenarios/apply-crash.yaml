# A process dies while it applies an entry, up to three times in a row. Each next start has to name the entry, and take
# a snapshot of the state before it, before it applies the entry again.
name: apply-crash
summary: Processes crash while they apply an entry, and the next start names it
host: server
nodes: 3
operations: 300
mix: none
faults:
  apply-crash: on
storage:
  sessions: 1024 # Each crash leaves its sessions behind, and they never expire in a run without wall clocks.
workload:
  reads: 0%
require:
  apply-crash: 1
