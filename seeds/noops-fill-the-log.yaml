# The run of seeds/open.txt: every leader is killed as soon as it is elected, for minutes.
name: noops-fill-the-log
summary: Hundreds of leaders in a row append a no-op and commit nothing
nodes: 3
mix: none
faults:
  kill: on
schedule:
  crash-elected-rate: 100%
clients:
  duration: 300s
