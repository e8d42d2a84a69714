# A follower is started on an older copy of its directory, or is initialized again. The leader has to notice, and the
# node has to halt and stay halted after a restart. It is then replaced.
name: operator-rollback
summary: A follower is started on an older directory, halts, and is replaced
host: server
nodes: 5
operations: 400
mix: none
faults:
  operator-rollback: on
schedule:
  window: 50ms
consensus:
  voters: 3
require:
  operator-rollback: 1
ceilings:
  excused: 100%    # the node that was rolled back stays out
