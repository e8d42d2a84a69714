# A restarted process finds the wrong data in the page cache again. Its second read must bypass the cache, or a
# transient error would look like permanent damage.
name: disk-misreads
summary: Reads are misdirected, and the page cache keeps the wrong data
nodes: 3
mix: none
faults:
  disk-misdirected-read: 40%
  kill: on
schedule:
  window: 100ms
  crash-rate: 90%
  down: 50ms
require:
  damage-reread: 2
  disk-misdirected-read: 5
  kill: 5
