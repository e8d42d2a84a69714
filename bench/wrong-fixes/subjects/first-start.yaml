name: first-start
summary: a server starts again after a kill
host: programs
nodes: 1
mix: none
faults:
  kill: on
schedule:
  down: 100ms
programs:
  node: exec $OCTO_FILES/subject
  check: "true"
  time: 300ms
  recovery: 1s
