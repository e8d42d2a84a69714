# Nodes know each other by host names. Look-ups fail, take long or give an obsolete address, and the first name server
# goes down for good, so that every look-up takes longer than a connection may.
name: servers-names
summary: Whole servers whose name service fails
host: server
operations: 300
mix: none
faults:
  look-up-failed: 50%
  kill: on
