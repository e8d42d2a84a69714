octo_bench = executable('octo-bench', 'bench_reference.c', 'append.c', 'proposals.c', dependencies: sim,
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto)
octo_bench_list_append = executable('octo-bench-list-append', 'list_append.c', dependencies: oracle,
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto)
octo_bench_resp = executable('octo-bench-resp', 'resp.c', dependencies: server,
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto)
octo_bench_transport = executable('octo-bench-transport', 'transport.c', dependencies: server,
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto)
if posixdisk_sources.length() > 0
  octo_bench_wal = executable('octo-bench-wal', 'wal/append.c', 'wal/baseline.c', 'wal/host.c', 'wal/main.c',
    'wal/recovery.c', 'wal/report.c', dependencies: posixdisk, c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto)
endif
