counter = executable('counter', 'counter.c', dependencies: farm, c_args: strict, kwargs: plain)
blocks = executable('blocks', 'blocks.c', dependencies: farm, c_args: strict, kwargs: plain)
if shim_sources.length() > 0
  counter_node = executable('counter-node', 'counter.c', dependencies: shim, c_args: strict + ['-DNODE'], kwargs: plain)
  node = executable('node', 'node.c', dependencies: [shim, farm], c_args: strict, kwargs: plain)
  bank = executable('bank', 'bank.c', dependencies: [shim, farm], c_args: strict, kwargs: plain)
  bank2 = executable('bank2', 'bank2.c', dependencies: [shim, farm], c_args: strict, kwargs: plain)
  log_example = executable('log', 'log.c', dependencies: shim, c_args: strict, kwargs: plain)
  lease_example = executable('lease', 'lease.c', dependencies: [shim, farm], c_args: strict, kwargs: plain)
  ship_example = executable('ship', 'ship.c', dependencies: [shim, farm], c_args: strict + ['-D_GNU_SOURCE'], kwargs: plain)
  queue_example = executable('queue', 'queue.c', dependencies: [shim, farm], c_args: strict, kwargs: plain)
  requests = executable('requests', 'requests.c', dependencies: [shim, farm], c_args: strict, kwargs: plain)
endif
primary_backup = executable('primary-backup', 'engines/primary-backup.c', dependencies: farm, c_args: strict, kwargs: plain)
foreach kind : ['machine', 'engine']
  executable('first-' + kind, 'first' / kind / kind + '.c', dependencies: farm, c_args: strict, kwargs: plain)
endforeach
raft_engines = []
foreach name, on : {'raft': '1', 'raft-no-check-quorum': '0'}
  raft_engines += executable(name, 'engines/raft.c', dependencies: farm, c_args: strict + ['-DCHECK_QUORUM=' + on],
    kwargs: plain)
endforeach

# SQLite is linked statically, so that its allocations and its globals belong to the node.
sqlite_archive = sqlite.get_variable('libdir') / 'libsqlite3.a'
sqlite_engines = []
if fs.exists(sqlite_archive)
  sqlite_object = custom_target('sqlite3.o', input: sqlite_archive, output: 'sqlite3.o', command: globals_command)
  foreach name, synchronous : {'sqlite': 'FULL', 'sqlite-off': 'OFF'}
    sqlite_engines += executable(name, 'engines/sqlite.c', sqlite_object, kwargs: plain,
      dependencies: [wrap, farm, sqlite.partial_dependency(compile_args: true), cc.find_library('m'), cc.find_library('dl')],
      c_args: strict + ['-DSYNCHRONOUS=' + synchronous])
  endforeach
endif

# The static library has the names of its functions, which tell crashes apart.
raft = cc.find_library('raft', static: true, has_headers: 'raft.h', required: false)
# The adapter is for version 0.15. Debian 13 has 0.22, with another interface.
has_raft = raft.found() and cc.has_header_symbol('raft.h', 'RAFT_IO_APPEND_ENTRIES')
if has_raft
  libraft_example = executable('libraft', 'engines/libraft.c', dependencies: [farm, raft], c_args: strict,
    kwargs: plain)
endif
