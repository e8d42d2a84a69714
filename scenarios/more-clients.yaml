# An idle client finds its session expired, or the table full. Every client that has a session is served.
name: more-clients
summary: 200 clients share a table of 128 sessions
nodes: 3
operations: 1500
clients:
  count: 200
ceilings:
  excused: 80%               # as in guards-off
