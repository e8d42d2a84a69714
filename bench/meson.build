octo_bench = executable('octo-bench', 'bench_reference.c', 'append.c', 'proposals.c', dependencies: sim,
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto)
octo_bench_list_append = executable('octo-bench-list-append', 'list_append.c', dependencies: oracle,
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto)
