# The benchmarks in bench/ use this scenario. It has a typical network and disk, and busy clients.
name: reference
summary: Every kind of fault at a moderate rate
mix: all
ceilings:
  excused: 100%              # wiped and swapped disks stay out
