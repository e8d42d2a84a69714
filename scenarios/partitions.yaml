# Partitions of all kinds follow each other.
name: partitions
summary: Every kind of partition
mix: none
faults:
  partition-symmetric: on
  partition-one-way: on
  partition-leader: on
  partition-minority: on
  partition-bridge: on
  partition-flapping: on
  partition-clients: on
schedule:
  window: 400ms
  partition-rate: 80%
  cut: 600ms
require:
  partition-symmetric: 1
  partition-one-way: 1
  partition-leader: 1
  partition-minority: 1
  partition-bridge: 1
  partition-flapping: 1
  partition-clients: 1
