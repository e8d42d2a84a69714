name: lost-update
summary: a counter has the increments of all processes
host: programs
edition: 1
nodes: 1
mix: none
programs:
  node: exec sleep 1000
  check: exec $OCTO_FILES/subject
  time: 100ms
