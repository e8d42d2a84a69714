# These two extensions avoid needless elections, but safety must not depend on them. Without them, returning nodes
# depose leaders, and an isolated leader does not step down.
name: guards-off
summary: Raft without pre-vote and check-quorum
operations: 500
consensus:
  pre-vote: off
  check-quorum: off
ceilings:
  excused: 80%               # seeds that draw wiped or swapped disks have nodes that stay out
