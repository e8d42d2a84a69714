# A process dies while it applies an entry, up to three times in a row. Each next start has to name the entry, and take
# a snapshot of the state before it, before it applies the entry again.
name: apply-crash
summary: Processes die in an entry, and the next start names it
host: server
nodes: 3
operations: 300
mix: none
faults:
  apply-crash: on
workload:
  reads: 0%
require:
  apply-crash: 1
