# The log has very little capacity. Consecutive failed writes leave a segment empty, and memory and disk fill up
# repeatedly, so all code that handles segments runs often.
name: small-log
summary: Log segments smaller than a batch, with disk faults
nodes: 3
mix: disk
storage:
  segment-bytes: 4KiB
require:
  segment-rolled: 10
ceilings:
  excused: 100%              # seeds that draw wiped disks have nodes that stay out
