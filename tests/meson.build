criterion = [dependency('criterion'), cc.find_library('m', required: false)]
# -Wconversion is not for tests: Criterion's macros do not survive it. Criterion tests are processes,
# and a leak or a sanitizer's report must fail them (see HACKING.md).
test_variables = {
  'ASAN_OPTIONS': 'abort_on_error=1:detect_leaks=1',
  'UBSAN_OPTIONS': 'abort_on_error=1:halt_on_error=1:print_stacktrace=1',
  'CRITERION_JOBS': '1',
  'CRITERION_NO_EARLY_EXIT': '1',
}
test_seconds = 3600 # This only ends a test that hangs. The limits within tests are in cli/harness.py.
usual = {'env': environment(test_variables), 'timeout': test_seconds}
# Unit tests allocate and free large blocks again and again. Page faults take most of their time if malloc returns
# those to the system, or uses small pages.
unit_env = environment(test_variables + {'GLIBC_TUNABLES':
  'glibc.malloc.mmap_max=0:glibc.malloc.trim_threshold=4000000000:glibc.malloc.hugetlb=1'})

# Besides its kind (unit, cli ...), a test may be in these suites:
#   short         tools/check runs it by default
#   timed         it starts real processes or threads and has time bounds; tools/check runs such tests last
#   sanitized     tools/check --full runs it with sanitizers, in place of the release build unless it is also short
#   unsanitized   it checks something else without sanitizers, so a sanitized test runs in the release build too
#   slow          it takes long with sanitizers, so only tools/check --long runs it with them
#   installation  tools/check --long repeats it with link-time optimization
#   gate          .ci/run runs it even if its inputs are unchanged
#   linked        it runs no unmodified programs, so sim/programs/ is not among its inputs
# A test must name each target that it uses: those are built for it, and their sources are its inputs.
# Long tests have a priority, so that they start first.
# A test that runs a compiler has is_parallel: false, so that it never runs beside a timed one.

runner = [files('run.py')]

# Name: what it links. Where sim/ is not linked, the hook handles a failed assert.
hook_source = files('unit/assert_hook.c')
hook = declare_dependency(link_whole: static_library('assert-hook', hook_source, include_directories: root,
  override_options: ['b_lto=false']))
subdir('drills')
unit_tests = {
  'adopt': [hook, vfs],
  'availability': [hook, vfs],
  'command': common,
  'text': common,
  'calls_history': [hook, oracle],
  'listing': sim,
  'causes': sim,
  'defects': sim,
  'defects_time': sim,
  'evidence': sim,
  'config': [hook, kernel],
  'machine_context': [hook, vfs],
  'moves': [hook, vfs],
  'decision': sim,
  'drill_run': drills,
  'drills_clients': drills,
  'drills_forged': drills,
  'drills_kernel': drills,
  'drills_server': drills,
  'swarm': sim,
  'engine': sim,
  'farm_schedule': farm,
  'files': sim,
  'fault_free': sim,
  'gateway': [hook, server],
  'admission': [hook, server],
  'server': [hook, server, vfs],
  'server_digests': [hook, server],
  'server_peer_table': [hook, server],
  'server_snapshots': [hook, server],
  'generated': [history, sim, declare_dependency(sources: answer_sources, compile_args: '-D_GNU_SOURCE'),
    dependency('jansson')],
  'history': [hook, history],
  'history_bank': [hook, oracle],
  'history_ops': [hook, oracle],
  'history_store': [hook, oracle],
  'history_redelivery': [hook, oracle],
  'history_removals': [hook, oracle],
  'identity': [hook, vfs],
  'image': [hook, oracle],
  'image_compare': [hook, oracle],
  'image_segments': [hook, oracle],
  'key': [hook, shim],
  'kv': [hook, kernel],
  'kv_calls': [hook, kernel],
  'kv_frozen': [hook, kernel],
  'kv_model': [hook, oracle],
  'kv_scan': [hook, kernel],
  'kv_watch': [hook, kernel],
  'lease': [hook, vfs],
  'left_behind': [hook, vfs],
  'limits': [hook, kernel],
  'linearizable': [hook, oracle],
  'judge': sim,
  'list_append': [hook, oracle],
  'list_append_random': [hook, oracle],
  'load': [kernel, declare_dependency(sources: files('../tools/load/answer.c', '../tools/load/histogram.c',
    '../tools/load/pace.c'))],
  'log': [hook, kernel],
  'log_full': [hook, vfs],
  'pile_model': [],
  'preload': [hook, vfs],
  'log_time': [hook, vfs],
  'members': [hook, kernel],
  'members_elections': [hook, vfs],
  'membership': [hook, vfs],
  'memory': [hook, kernel],
  'noise': [hook, server],
  'oracles': [hook, oracle],
  'oracles_end': [hook, oracle],
  'oracles_lead': [hook, oracle],
  'oracles_losses': [hook, oracle],
  'oracles_reads': [hook, oracle],
  'oracles_replies': [hook, oracle],
  'oracles_storage': [hook, oracle],
  'plan': sim,
  'plan_programs': sim,
  'verdict': [hook, oracle],
  'verify': sim,
  'queue': sim,
  'raft': [hook, vfs],
  'raft_leader': [hook, vfs],
  'versions': [hook, vfs],
  'reads': [hook, vfs],
  'record': [hook, kernel],
  'resp': [hook, server],
  'resp_failover': [hook, server],
  'rollback': [hook, vfs],
  'room': [hook, vfs],
  'rpc': [hook, kernel],
  'scenario': sim,
  'search': sim,
  'sessions': [hook, kernel],
  'install': [hook, kernel],
  'shard': sim,
  'ship': [hook, kernel],
  'snapshot': [hook, kernel],
  'snapshot_due': [hook, kernel],
  'snapshot_transfer': [hook, kernel],
  'snapshot_codec': [hook, kernel],
  'simdisk': [hook, vfs],
  'simdisk_faults': [hook, vfs],
  'simdisk_lies': [hook, vfs],
  'simdisk_model': [hook, vfs],
  'step': [hook, kernel],
  'sum': sim,
  'transfer': [hook, vfs],
  'transport': [hook, server],
  'transport_duplicates': [hook, server],
  'transport_refusals': [hook, server],
  'view': view,
  'wal': [hook, vfs],
  'wal_boots': [hook, vfs],
  'wal_damage': [hook, vfs],
  'wal_records': [hook, vfs],
  'wal_dark': [hook, vfs],
  'wal_second_loss': [hook, vfs],
  'wal_misread': [hook, vfs],
  'wal_past': [hook, vfs],
  'wal_returned': [hook, vfs],
  'wal_room': [hook, vfs],
  'wal_sweep': [hook, vfs],
  'wire': [hook, kernel],
  'world': sim,
  'stored': [hook, vfs],
  'halfway': [hook, vfs],
  'yield': [hook, vfs],
}

if posixdisk_sources.length() > 0
  unit_tests += {
    'disk_contract': [hook, posixdisk],
    'service_rpc': [hook, shim],
    'journal': [hook, shim],
    'posixdisk': [hook, posixdisk],
    'posixnode': [hook, posixdisk],
    'service': [hook, shim],
    'service_members': [hook, shim],
    'ships': [hook, shim],
    'shim_log': [hook, shim],
    'shim_meter': [hook, shim],
    'shim_options': [hook, shim],
  }
endif

if host_machine.system() == 'linux' and host_machine.cpu_family() == 'x86_64'
  unit_tests += {'policies': [programs_engine], 'episodes': [programs_engine]}
  unit_tests += {'sites': [hook, kernel, common, iberty, declare_dependency(sources: files('../sim/programs/tracer/decode.c',
    '../sim/programs/tracer/sites.c', '../sim/programs/tracer/atomics.c') + elf_sources)]}
endif
unit_tests += {'rust_names': [hook, kernel, common, iberty, declare_dependency(sources: files('../sim/elf/rust_names.c'))]}
unit_tests += {'fatal_line': [hook, kernel, common, declare_dependency(sources: fatal_line_sources + log_line_sources)]}

if has_quic and shim_sources.length() > 0
  unit_tests += {'quic': [hook, quic_network], 'quic_service': [sim, shim]}
endif

timed_units = ['quic_service', 'posixdisk', 'posixnode', 'service', 'service_members', 'service_rpc', 'ships']
# Criterion's macros take five times as long to compile with optimization. The code under test has the build's level;
# the test's own code is optimized only where it computes more than that costs.
optimized_units = ['history', 'image', 'limits', 'oracles_end', 'pile_model', 'snapshot', 'snapshot_transfer',
  'wal_misread', 'wal_sweep']
# These test code that the simulator of programs uses. The others run with sanitizers in tools/check --long.
sanitized_units = ['command', 'episodes', 'fatal_line', 'files', 'generated', 'history', 'history_bank', 'history_ops',
  'history_redelivery', 'history_removals', 'history_store',
  'judge', 'linearizable', 'list_append', 'plan', 'plan_programs', 'policies', 'rust_names', 'scenario', 'search',
  'sites', 'text', 'verdict', 'verify', 'view']
sanitized_units += ['drills_clients', 'drills_forged', 'drills_kernel', 'drills_server'] # Their input is malformed.
foreach name, needs : unit_tests
  suites = ['unit'] + (name in timed_units ? ['timed'] : []) + (name in timed_units + optimized_units ? [] : ['short'])
  test(name,
    executable('test_' + name, 'unit/test_@0@.c'.format(name), dependencies: [needs, criterion],
      c_args: ['-D_GNU_SOURCE'], link_args: plain['link_args'],
      override_options: plain['override_options'] + ['optimization=' + (name in optimized_units ? '1' : '0')]),
    suite: suites + (name in sanitized_units ? ['sanitized'] : []) + (name == 'wal_sweep' ? ['slow'] : []),
    env: unit_env, priority: name in optimized_units ? 1 : 0, timeout: test_seconds)
endforeach

# Every test file on disk is listed above, or the build fails.
listed = ['unit/test_quic.c', 'unit/test_quic_service.c'] # These depend on the option quic.
listed += ['unit/test_sites.c', 'unit/test_policies.c', 'unit/test_episodes.c'] # They depend on the processor.
foreach name, needs : unit_tests
  listed += 'unit/test_@0@.c'.format(name)
endforeach
foreach path : run_command('sh', '-c', 'cd "$1" && ls unit/test_*.c', 'sh',
    meson.current_source_dir(), check: true).stdout().strip().split('\n')
  if path not in listed
    error('tests/@0@ is not listed in tests/meson.build'.format(path))
  endif
endforeach

# ThreadSanitizer goes with no other sanitizer, and sees only what is compiled for it.
if posixdisk_sources.length() > 0 and get_option('b_sanitize') == 'none'
  posixdisk_threads = executable('posixdisk_threads', 'threads/posixdisk_threads.c', hook_source,
    posixdisk_sources, files('../vfs/names.c'), include_directories: root, dependencies: threads,
    c_args: strict + ['-D_GNU_SOURCE', '-fsanitize=thread'], link_args: '-fsanitize=thread',
    override_options: ['b_lto=false'])
  test('posixdisk-threads', posixdisk_threads, suite: ['unit', 'timed'],
    args: meson.current_build_dir() / 'posixdisk_threads.directory', kwargs: usual)
  service_threads = executable('service_threads', 'threads/service_threads.c', shim_sources, posixdisk_sources,
    include_directories: root, dependencies: [quic, server, vfs, libuv, tls, threads],
    c_args: strict + ['-D_GNU_SOURCE', '-fsanitize=thread'], link_args: '-fsanitize=thread',
    override_options: ['b_lto=false'])
  test('service-threads', python, args: [files('cli/on_free_ports.py'), service_threads],
    suite: ['unit', 'timed'], kwargs: usual)
endif

episodes = executable('octo-episodes', 'golden/episodes.c', 'golden/cluster.c',
  dependencies: [vfs, kernel], c_args: ['-D_GNU_SOURCE'], kwargs: plain)
test('golden', python, args: [files('golden/golden.py'), episodes, meson.current_source_dir() / 'golden'],
  suite: ['golden', 'short'], kwargs: usual)

# A machine that lives by log time, under the simulator.
lease = executable('octo-lease', 'lease.c', dependencies: sim, c_args: strict, kwargs: plain)
test('log-time', lease, args: ['--seeds', '1..60', '--ops', '300', '-q'], suite: 'cli', kwargs: usual)

wrong_oracles = executable('octo-wrong-oracles', 'cli/wrong_oracles.c', dependencies: farm, kwargs: plain, c_args: strict)
test('wrong-oracles', python, args: [runner, files('cli/test_wrong_oracles.py'), wrong_oracles], suite: ['cli', 'linked'],
  kwargs: usual)

doubtful = executable('octo-doubtful-checks', 'cli/doubtful_checks.c', dependencies: farm, kwargs: plain, c_args: strict)
test('doubts', python, args: [runner, files('cli/test_doubts.py'), doubtful], suite: ['cli', 'linked'], kwargs: usual)

# Machines of users, each wrong in one way.
own_machine = executable('octo-own-machine', 'cli/own_machine.c', dependencies: farm, kwargs: plain,
  c_args: strict + ['-D_GNU_SOURCE'])
test('jobs', python, args: [runner, files('cli/test_jobs.py'), octo_sim, own_machine], suite: ['cli', 'linked'], kwargs: usual)
test('own-machine', python, args: [runner, files('cli/test_own_machine.py'), own_machine,
  shim_sources.length() > 0 ? lease_example : 'none', octo_sim], suite: ['cli', 'slow', 'linked'], priority: 1, kwargs: usual)
reading_machine = executable('octo-host-machine', 'cli/host_machine.c', dependencies: sim, kwargs: plain,
  c_args: strict + ['-D_GNU_SOURCE'])
test('host-reads', python, args: [runner, files('cli/test_host_reads.py'), reading_machine],
  suite: ['cli', 'linked', 'unsanitized', 'sanitized'], kwargs: usual)

if shim_sources.length() > 0
  heap_machine = executable('octo-heap-machine', 'cli/heap_machine.c', dependencies: [shim, sim], kwargs: plain,
    c_args: strict)
  sql_machine = executable('octo-sql-machine', 'cli/sql_machine.c', dependencies: farm, kwargs: plain, c_args: strict)
  test('heaps', python, args: [runner, files('cli/test_heaps.py'), heap_machine, sql_machine],
    suite: ['cli', 'unsanitized', 'sanitized'], kwargs: usual)
endif

# Engines of users.
wrong_engine = executable('octo-wrong-engine', 'cli/wrong_engine.c', dependencies: farm, kwargs: plain,
  c_args: strict + ['-D_GNU_SOURCE'])
test('engines', python, args: [runner, files('cli/test_engines.py'), wrong_engine, primary_backup],
  suite: ['cli', 'unsanitized', 'sanitized'], kwargs: usual)
quorum_engine = executable('octo-quorum-engine', 'cli/quorum_engine.c', dependencies: farm, c_args: strict, kwargs: plain)
test('engine-availability', python, args: [runner, files('cli/test_availability.py'), quorum_engine, raft_engines],
  suite: 'cli', kwargs: usual)
stock_machine = executable('octo-stock-machine', 'cli/stock_machine.c', dependencies: farm, c_args: strict, kwargs: plain)
owner_engine = executable('octo-owner-engine', 'cli/owner_engine.c', dependencies: farm, c_args: strict, kwargs: plain)
linked_findings = [runner, files('cli/test_linked_findings.py'), stock_machine, owner_engine, octo_sim]
test('linked-findings', python, args: linked_findings, suite: ['cli', 'slow'], kwargs: usual)
test('linked-findings-sanitized', python, args: [linked_findings, 'Machines.test_a_loop_and_a_sanitizer_get_entries',
  'Farms.test_a_plan_decides_whether_a_failure_of_the_baseline_is_fixed'], suite: ['cli', 'sanitized'], kwargs: usual)
failing_engine = executable('octo-failing-engine', 'cli/failing_engine.c', dependencies: farm, kwargs: plain,
  c_args: strict + ['-D_GNU_SOURCE'])
test('verdicts', python, args: [runner, files('cli/test_verdicts.py'), failing_engine, octo_view],
  suite: ['cli', 'unsanitized', 'sanitized', 'linked'], kwargs: usual)
if has_raft
  test('libraft', python, args: [runner, files('cli/test_libraft.py'), libraft_example, 'Short'],
    suite: 'cli', kwargs: usual)
endif

# Programs and files of earlier releases. The programs are frozen, so their warnings could not be fixed.
if shim_sources.length() > 0
  released = [executable('released-1b6dbea-counter', 'released/1b6dbea/counter.c', dependencies: sim, c_args: '-w',
    kwargs: plain)]
  # An example is here only if it uses something that those of earlier releases do not. None of caebf15, f15df81
  # or 1d27f10 does.
  samples = {
    'd4d2257': {'bank': [], 'counter': [], 'lease': [], 'log': [], 'node': [], 'requests': [], 'ship': []},
    'f426765': {'bank': [], 'bank2': [], 'blocks': [], 'queue': [], 'engines/primary-backup': []} +
      (sqlite_engines.length() == 0 ? {} : {'engines/sqlite': [wrap, declare_dependency(sources: sqlite_object),
        sqlite.partial_dependency(compile_args: true), cc.find_library('m'), cc.find_library('dl')]}),
    '2c0fe5b': {'node': farm, 'engines/raft': farm, 'project/seats': farm},
    '8219142': {'bank': []},
    '0d957e6': has_raft ? {'engines/libraft': [farm, raft]} : {},
  }
  foreach release, sources : samples
    foreach name, needs : sources
      released += executable('released-@0@-@1@'.format(release, fs.name(name)),
        'released' / release / 'programs' / name + '.c', dependencies: [shim, sim, needs],
        c_args: ['-w', '-D_GNU_SOURCE'], kwargs: plain)
    endforeach
  endforeach
  released_test = [runner, files('cli/test_released.py'), meson.project_build_root()]
  test('released', python, args: [released_test, 'Files', 'Programs', 'Nodes'],
    depends: [released, octo_sim, octo_farm, octo_check, octo_view, octod, octoctl], suite: ['cli', 'timed', 'gate'],
    kwargs: usual)
  if get_option('b_sanitize') == 'none' # A sanitizer would have to be loaded before Python.
    test('released-languages', find_program('/usr/bin/python3', 'python3'), args: [released_test, 'Languages'],
      depends: [released, sdk_libraries], suite: ['cli', 'timed', 'gate'],
      is_parallel: false, kwargs: usual)
  endif
endif
test('blocks', blocks, args: ['--seeds', '1..3', '--scenario', 'snapshot-under-load', '-q'], suite: 'cli',
  kwargs: usual)

# The disks of users' engines, and foreign libraries in them.
disk_engine = executable('disk-engine', 'cli/disk_engine.c', dependencies: sim, c_args: strict, kwargs: plain)
foreign_library = custom_target('foreign.o', output: 'foreign.o', command: globals_command,
  input: static_library('foreign', 'cli/foreign_library.c', include_directories: root,
    c_args: strict + ['-D_GNU_SOURCE'], override_options: ['b_lto=false']))
foreign_engine = executable('foreign-engine', 'cli/foreign_engine.c', foreign_library, dependencies: wrap,
  c_args: strict, kwargs: plain)
test('engine-disks', python, args: [runner, files('cli/test_engine_disks.py'), disk_engine, foreign_engine,
  sqlite_engines], suite: 'cli', kwargs: usual)

litmus_states = executable('litmus-states', 'files/states.c', dependencies: sim, c_args: strict, kwargs: plain)
test('litmus', python, args: [runner, files('files/test_litmus.py'), litmus_states], suite: ['cli', 'slow'], kwargs: usual)
file_protocols = executable('file-protocols', 'files/protocols.c', dependencies: sim, c_args: strict, kwargs: plain)
test('file-protocols', python, args: [runner, files('files/test_protocols.py'), file_protocols], suite: ['cli', 'slow'],
  kwargs: usual)

# Programs in the simulator have no sanitizers, whose runtimes make calls of their own.
guests = []
foreach name, sources : {'leaks-the-host': ['programs/leak.c'], 'without': ['programs/without.c'],
    'thread-loops': ['programs/threads/loops.c'], 'thread-races': ['programs/threads/races.c'],
    'spins': ['programs/threads/spins.c'], 'replicated-set': ['programs/replicated_set.c'],
    'linux-processor': ['programs/processor.c'], 'copied': ['programs/copied.c'], 'pager': ['programs/pager.c'],
    'store': ['programs/store.c'], 'linux-writer': ['programs/writer.c'], 'client': ['programs/client.c'],
    'mistakes': ['programs/mistakes.c'], 'snapshots': ['programs/snapshots.c'],
    'wall-clock': ['programs/wall_clock.c'], 'reset-calls': ['programs/reset_calls.c'],
    'linux-saver': ['programs/saver.c'], 'quorum': ['programs/quorum.c'], 'workloads': ['programs/workloads.c'],
    'replicas': ['programs/replicas/client.c', 'programs/replicas/disk.c', 'programs/replicas/server.c'],
    'linux-calls': ['programs/calls/main.c', 'programs/calls/processes.c', 'programs/calls/descriptors.c',
      'programs/calls/resources.c', 'programs/calls/proc.c',
      'programs/calls/maps.c', 'programs/calls/futexes.c',
      'programs/calls/paths.c', 'programs/calls/speeds.c',
      'programs/calls/aio.c', 'programs/calls/inotify.c',
      'programs/calls/frames.c', 'programs/calls/splice.c', 'programs/calls/ipc.c', 'programs/calls/ptys.c',
      'programs/calls/files.c', 'programs/calls/sockets.c', 'programs/calls/network.c']}
  guests += executable(name, sources, include_directories: root, c_args: ['-D_GNU_SOURCE', '-U_FORTIFY_SOURCE'],
    dependencies: dependency('threads'), override_options: ['b_lto=false', 'b_sanitize=none'])
endforeach
guests += shared_module('trips', 'programs/trips.c', c_args: '-D_GNU_SOURCE',
  dependencies: cc.find_library('dl', required: false), override_options: ['b_lto=false', 'b_sanitize=none'])
guests += executable('thread-races-moved', 'programs/threads/races.c', c_args: ['-D_GNU_SOURCE', '-U_FORTIFY_SOURCE', '-O0'],
  dependencies: dependency('threads'), override_options: ['b_lto=false', 'b_sanitize=none'])
guests += executable('programs-crashes', 'programs/crashes.c', c_args: ['-D_GNU_SOURCE', '-U_FORTIFY_SOURCE', '-O0'],
  dependencies: dependency('threads'), override_options: ['b_lto=false', 'b_sanitize=none'])
guests += executable('linux-hosts', 'programs/hosts.c', c_args: '-D_GNU_SOURCE', link_args: '-Wl,-z,lazy',
  dependencies: dependency('threads'), override_options: ['b_lto=false', 'b_sanitize=none'])
guests += executable('programs-ledger', 'programs/debugged/ledger.c', dependencies: dependency('threads'),
  c_args: ['-D_GNU_SOURCE', '-U_FORTIFY_SOURCE', '-O0', '-g2'], override_options: ['b_lto=false', 'b_sanitize=none'])
if host_machine.cpu_family() == 'x86_64'
  guests += executable('coreutils', 'programs/coreutils.c',
    c_args: ['-D_GNU_SOURCE', '-ffreestanding', '-fno-stack-protector'], link_args: ['-nostdlib', '-static'],
    override_options: ['b_lto=false', 'b_sanitize=none', 'b_pie=false', 'b_coverage=false'])
endif
foreach name, flag : {'counter': '-pie', 'counter-fixed': '-no-pie'}
  guests += executable(name, 'programs/counter.c', c_args: ['-D_GNU_SOURCE', '-fPIE'], link_args: flag,
    dependencies: dependency('threads'), override_options: ['b_lto=false', 'b_sanitize=none', 'b_pie=false'])
endforeach
# Each runs the `cases` of programs/test_SCRIPT.py, or all. The default script has the test's name. They take the build
# folder, in which they may use any of these programs. All but the slow ones run with sanitizers.
omissions = executable('omissions', 'programs/omissions.c', dependencies: [programs_engine, sim],
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: plain)
journals = executable('journals', 'programs/journals.c', dependencies: [programs_engine, sim],
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: plain)
programs_needs = [guests, journals, omissions, octo_sim, octo_min, octo_farm, octo_check, octo_view]
programs_tests = {
  'aims': {},
  'assertions': {'cases': ['Lines', 'Searches', 'Setup']},
  'availability': {},
  'avoid': {},
  'brevity': {'suites': ['short']},
  'bundles': {},
  'byte-code': {},
  'callers-invoke': {'cases': ['Pools', 'Plans', 'Answers', 'Workloads']},
  'calls': {'suites': ['short']},
  'checkpoints': {},
  'client-starts': {},
  'existing': {},
  'clusters': {},
  'compose': {},
  'container-tools': {'script': 'containers', 'cases': ['Tools'], 'suites': ['slow']},
  'containers': {'cases': ['Files', 'Users']},
  'clock-steps': {},
  'contradictions': {'suites': ['short']},
  'cost': {},
  'counter': {},
  'coverage': {'cases': ['Short']},
  'damage': {'cases': ['Steps', 'Random'], 'suites': ['short']},
  'debugging': {'cases': ['Until', 'Commands', 'Sources']},
  'defaults': {},
  'disks': {'cases': ['Disks']},
  'dns': {'suites': ['short']},
  'ending': {},
  'entries': {'cases': ['Redis'], 'suites': ['slow']},
  'evidence': {'suites': ['slow']},
  'faults': {},
  'farm-plans': {},
  'findings': {'cases': ['Folders']},
  'findings-formats': {},
  'findings-gate': {'cases': ['Gate'], 'suites': ['slow']},
  'findings-team': {'cases': ['Team'], 'suites': ['slow']},
  'findings-mistakes': {'script': 'findings', 'cases': ['Mistakes'], 'suites': ['slow']},
  'first': {'cases': ['Init', 'Trials']},
  'first-mistakes': {'script': 'first', 'cases': ['Mistakes'], 'suites': ['slow']},
  'gdb': {'script': 'debugging', 'cases': ['Gdb'], 'suites': ['slow']},
  'host-files': {'cases': ['Replays'], 'suites': ['short']},
  'host-strays': {'script': 'host_files', 'cases': ['Strays']},
  'hosts': {'suites': ['slow']},
  'images': {},
  'manual': {'suites': ['slow']},
  'inputs': {},
  'logging': {},
  'loops': {'cases': ['Short', 'Spins', 'Limits', 'Rounds']},
  'may-lose': {'cases': ['Ages', 'Survivors', 'Workloads', 'Reports']},
  'may-lose-redis': {'script': 'may_lose', 'cases': ['Redis'], 'suites': ['slow']},
  'model': {'suites': ['unsanitized']},
  'network': {'cases': ['Simulated']},
  'outputs': {},
  'overlaps': {'suites': ['slow']},
  'untested': {},
  'proc': {},
  'secrets': {},
  'processor': {},
  'random-faults': {},
  'recovery': {'cases': ['Clients', 'Workloads', 'Backlogs']},
  'released': {'cases': ['Recorded'], 'suites': ['short']},
  'released-examples': {'script': 'released', 'cases': ['Examples'], 'suites': ['slow']},
  'omissions': {'cases': ['Others']},
  'omitted-classes': {'script': 'omissions', 'cases': ['Clusters', 'Stores'], 'suites': ['slow']},
  'removes': {},
  'replicas': {'cases': ['Mistakes'], 'suites': ['slow']},
  'reports': {},
  'resets': {},
  'stacks': {'cases': ['Python', 'Native']},
  'ruled-out': {},
  'runners': {'cases': ['CTest'], 'suites': ['slow']},
  'runs': {},
  'sanitizers': {'cases': ['Sanitizers']},
  'searches': {},
  'services': {'suites': ['short']},
  'signatures': {},
  'sizes': {'script': 'disks', 'cases': ['Sizes'], 'suites': ['slow']},
  'store-mistakes': {'script': 'stores', 'cases': ['Mistakes'], 'suites': ['slow']},
  'stores': {'cases': ['Stores', 'Callers', 'CrashTests']},
  'stories': {'suites': ['short']},
  'suite': {},
  'threads': {'cases': ['Short']},
  'vary': {'suites': ['short']},
  'verify': {'cases': ['Verify']},
  'verify-search': {'script': 'verify', 'cases': ['Refusals', 'Search', 'Minimizing']},
  'waits': {'suites': ['short']},
  'workloads': {},
  'wrong-fixes': {'script': 'verify', 'cases': ['WrongFixes', 'Replacements'], 'suites': ['slow']},
}
foreach name, row : programs_tests
  suites = row.get('suites', [])
  script = files('programs/test_@0@.py'.format(row.get('script', name.underscorify())))
  test('programs-' + name, python, args: [runner, script, meson.project_build_root(), row.get('cases', [])],
    depends: programs_needs, suite: ['cli', 'gate'] + suites + ('slow' in suites ? [] : ['sanitized']), kwargs: usual)
endforeach
test('programs-kept-bundles', python, args: [files('programs/bundles/kept.py'), meson.project_build_root()],
  depends: octo_sim, suite: ['golden', 'short'], kwargs: usual)
test('real-bugs', python, args: [runner, files('cli/test_real_bugs.py'), meson.project_build_root()],
  depends: [octo_sim, octo_min], suite: 'cli', kwargs: usual)
test('shim-bugs-apply', python, args: [runner, files('programs/test_shim_bugs.py'), meson.project_build_root(), 'Apply'],
  depends: octo_sim, suite: ['lint', 'linked'], kwargs: usual)
if shim_sources.length() > 0
  test('programs-pairs', python, args: [runner, files('programs/test_pairs.py'), meson.project_build_root(), '1..1',
    'Examples', 'Stores', 'Failures'], depends: [octo_sim, octod, octoctl], suite: ['cli', 'slow', 'gate'], kwargs: usual)
endif

test('pages', python, args: [runner, files('cli/test_pages.py'), octo_sim, meson.project_build_root(),
  find_program('meson').full_path()], suite: ['cli', 'linked'], kwargs: usual)
test('saved-files', python, args: [runner, files('cli/test_saved_files.py'), octo_sim], suite: ['cli', 'sanitized'],
  kwargs: usual)

test('octo-sim', python, args: [runner, files('cli/test_octo_sim.py'), octo_sim], suite: ['cli', 'sanitized'],
  kwargs: usual)
test('view-page', python, args: [runner, files('view/test_page.py'), octo_view, octo_sim, octo_check], suite: ['view', 'linked'],
  kwargs: usual)
test('view-truth', python, args: [runner, files('view/test_truth.py'), meson.project_build_root()],
  depends: [octo_sim, primary_backup], suite: ['view', 'linked'], kwargs: usual)
test('view-lists', python, args: [runner, files('view/test_lists.py'), meson.project_build_root()],
  depends: [octo_sim, octo_farm], suite: ['view', 'linked'], kwargs: usual)
test('view-stories', python, args: [runner, files('view/test_stories.py'), octo_view], suite: 'view', kwargs: usual)
test('view-plans', python, args: [runner, files('view/test_plans.py'), meson.project_build_root()], suite: ['view', 'linked'],
  depends: octo_sim, is_parallel: false, kwargs: usual)
if_installed = 'command -v "$0" >/dev/null || { echo "$0 is not installed"; exit 77; }; exec "$0" "$@"'
test('page-types', find_program('sh'), args: ['-c', if_installed, 'tsc',
  '--noEmit', '--allowJs', '--checkJs', '--strict', '--target',
  'es2022', '--lib', 'es2022,dom,dom.iterable', view_scripts], suite: 'lint', kwargs: usual)
test('octo-check-workloads', python, args: [runner, files('cli/test_octo_check_workloads.py'), octo_check],
  suite: ['cli', 'sanitized'], kwargs: usual)
test('octo-check', python, args: [runner, files('cli/test_octo_check.py'), octo_check], suite: ['cli', 'slow'],
  kwargs: usual)
test('octo-view', python, args: [runner, files('cli/test_octo_view.py'), octo_view, octo_sim, octo_check, octo_farm],
  suite: ['cli', 'sanitized', 'linked'], kwargs: usual)
if shim_sources.length() > 0 and not meson.is_cross_build()
  test('completions', python, args: [runner, files('cli/test_completions.py'), meson.project_build_root()],
    depends: completions, suite: 'cli', kwargs: usual)
endif
test('octo-min', python, args: [runner, files('cli/test_octo_min.py'), octo_min], suite: ['cli', 'linked'], kwargs: usual)
min_machine = executable('octo-min-machine', 'cli/min_machine.c', dependencies: sim, kwargs: plain, c_args: strict)
test('plans', python, args: [runner, files('cli/test_plans.py'), min_machine, octo_sim],
  suite: ['cli', 'slow', 'linked'], priority: 1, kwargs: usual)
shrink_cases = executable('octo-shrink-cases', 'cli/shrink_cases.c', dependencies: sim, kwargs: plain, c_args: strict)
test('shrinking', python, args: [runner, files('cli/test_shrinking.py'), shrink_cases, octo_sim],
  suite: ['cli', 'slow', 'linked'], kwargs: usual)
test('octo-min-table', python, args: [runner, files('cli/test_octo_min_table.py'), octo_sim], suite: ['cli', 'linked'],
  kwargs: usual)
test('scenarios', python, args: [runner, files('cli/test_scenarios.py'), octo_sim], suite: ['cli', 'slow'], priority: 1,
  kwargs: usual)
test('scenario-extremes', python, args: [runner, files('cli/test_scenario_extremes.py'), octo_sim],
  suite: ['cli', 'sanitized', 'linked'], kwargs: usual)
test('octo-sweep', python, args: [runner, files('cli/test_octo_sweep.py'), octo_sweep], suite: 'cli', kwargs: usual)
farm_trapped = executable('octo-farm-trapped', 'cli/farm_machine.c', dependencies: farm, kwargs: plain,
  c_args: ['-D_GNU_SOURCE'])
test('octo-farm', python, args: [runner, files('cli/test_octo_farm.py'), octo_farm, farm_trapped],
  suite: ['cli', 'timed', 'slow', 'linked'], priority: 1, kwargs: usual)
test('octo-farm-pairs', python, args: [runner, files('cli/test_octo_farm_pairs.py'), octo_farm, octo_sim],
  suite: ['cli', 'linked'], kwargs: usual)
test('octo-farm-reports', python, args: [runner, files('cli/test_octo_farm_reports.py'), octo_farm, farm_trapped,
  octo_sim], suite: ['cli', 'timed', 'sanitized', 'linked'], kwargs: usual)
# Debian's own Python is the one that has Debian's packages.
debian_python = find_program('/usr/bin/python3', 'python3')
test('schema', debian_python, args: [runner, files('cli/test_schema.py'), octo_sim], suite: 'cli', kwargs: usual)
kv_machine = executable('octo-kv-machine', 'cli/kv_machine.c', dependencies: kernel, kwargs: plain,
  c_args: ['-D_GNU_SOURCE'])
test('kv-redis', python, args: [runner, files('cli/test_kv_redis.py'), kv_machine], suite: ['cli', 'timed'],
  kwargs: usual)
if shim_sources.length() > 0
  test('octod-usage', python, args: [runner, files('cli/test_octod_usage.py'), octod, octoctl], suite: 'cli',
    kwargs: usual)
  test('octod', python, args: [runner, files('cli/test_octod.py'), octod, octoctl],
    suite: ['cli', 'short', 'timed', 'sanitized', 'gate'], priority: 1, kwargs: usual)
  test('octo-load', python, args: [runner, files('cli/test_octo_load.py'), octo_load, octo_check, octod, octoctl],
    suite: ['cli', 'timed'], kwargs: usual)
  test('backup', python, args: [runner, files('cli/test_backup.py'), octod, octoctl, octo_wal],
    suite: ['cli', 'timed', 'slow'], priority: 1, kwargs: usual)
  test('recover', python, args: [runner, files('cli/test_recover.py'), octod, octoctl],
    suite: ['cli', 'timed', 'slow'], kwargs: usual)
  test('metrics', python, args: [runner, files('cli/test_metrics.py'), octod, octoctl], suite: ['cli', 'timed'],
    kwargs: usual)
  if tls.found()
    test('failover', debian_python, args: [runner, files('clients/test_failover.py'), octod, octoctl],
      suite: ['cli', 'timed'], kwargs: usual)
    test('tls', python, args: [runner, files('cli/test_tls.py'), octod, octoctl], suite: ['cli', 'timed'],
      kwargs: usual)
  endif
  test('discovery', debian_python, args: [runner, files('cli/test_discovery.py'), octod, octoctl],
    suite: ['cli', 'timed'], kwargs: usual)
  test('octod-names', python, args: [runner, files('cli/test_names.py'), octod, octoctl], suite: ['cli', 'timed'],
    kwargs: usual)
  test('access', python, args: [runner, files('cli/test_access.py'), octod, octoctl, octo_sim], suite: ['cli', 'timed'],
    kwargs: usual)
  test('octod-unit', python, args: [runner, files('cli/test_unit.py'), octod_unit, octod, octoctl], suite: ['cli', 'timed'],
    kwargs: usual)
  test('running', python, args: [runner, files('cli/test_running.py'), octod, octoctl, octo_wal, octo_load,
    octo_check, octod_unit, files('../tools/octod/octo.conf')], suite: ['cli', 'timed', 'slow'], kwargs: usual)
  service_peer = executable('octo-service-peer', 'cli/service_peer.c', dependencies: shim, c_args: strict,
    kwargs: plain)
  test('libocto', python, args: [runner, files('cli/test_service.py'), service_peer, octoctl, node, lease_example, requests], suite: ['cli', 'timed'],
    kwargs: usual)
  test('examples', python, args: [runner, files('cli/test_examples.py'), log_example, bank, counter_node, node],
    suite: ['cli', 'timed'], kwargs: usual)
  tally = executable('octo-tally', 'cli/tally.c', dependencies: shim, c_args: strict, kwargs: plain)
  test('upgrade-machine', python, args: [runner, files('cli/test_upgrade.py'), tally, bank, bank2, octoctl],
    suite: ['cli', 'timed'], kwargs: usual)
  faulty_machine = executable('octo-faulty-machine', 'cli/faulty_machine.c', dependencies: shim, c_args: strict,
    kwargs: plain)
  test('directory', python, args: [runner, files('cli/test_directory.py'), octod, octoctl, octo_wal], suite: 'cli',
    priority: 1, kwargs: usual)
  test('settings', python, args: [runner, files('cli/test_settings.py'), octod, octoctl],
    suite: ['cli', 'timed'], kwargs: usual)
  test('divergence', python, args: [runner, files('cli/test_divergence.py'), faulty_machine, octod, octoctl],
    suite: ['cli', 'timed'], kwargs: usual)
  stepped_clock = shared_module('stepped-clock', 'cli/stepped_clock.c', c_args: '-D_GNU_SOURCE',
    override_options: ['b_lto=false', 'b_sanitize=none'])
  test('clocks', python, args: [runner, files('cli/test_clocks.py'), octod, octoctl, stepped_clock],
    suite: ['cli', 'timed'], kwargs: usual)
  test('ship-files', python, args: [runner, files('cli/test_ship.py'), ship_example, octoctl], suite: ['cli', 'timed'],
    kwargs: usual)
  test('same-kernel', python, args: [runner, files('cli/test_same_kernel.py'), meson.project_build_root(),
    'tools/octod', 'tools/octo-sim'], depends: [octod, octo_sim], suite: ['lint', 'linked'], kwargs: usual)
endif
# What is installed, and programs outside of the tree that use it.
as_built = get_option('b_sanitize') == 'none' ? [] : ['-fsanitize=' + get_option('b_sanitize')]
test('installed', python, args: [runner, files('cli/test_installed.py'), meson.project_build_root(), get_option('prefix'),
  find_program('meson').full_path(), files('lease.c'), cc.cmd_array(), as_built], suite: ['cli', 'slow', 'installation'],
  depends: [sdk_archives, sdk_libraries, wrap_lib], is_parallel: false, kwargs: usual)
if shim_sources.length() > 0
  test('project', python, args: [runner, files('cli/test_project.py'), meson.project_build_root(),
    find_program('meson').full_path(), cc.cmd_array(), as_built, '--', 'First', 'Installed'], suite: ['cli', 'slow', 'linked'],
    depends: [sdk_archives, wrap_lib, octo_sim, octo_farm], is_parallel: false, kwargs: usual)
  foreign_farm = executable('foreign-farm', 'cli/foreign_engine.c', foreign_library, dependencies: [wrap, farm],
    c_args: strict, kwargs: plain)
  test('octo-farm-nights', python, args: [runner, files('cli/test_octo_farm_nights.py'), octo_farm, own_machine, bank,
    primary_backup, wrong_engine, foreign_farm, bank2, blocks, counter, lease_example, node, queue_example, requests,
    ship_example, sqlite_engines, '--'], suite: ['cli', 'slow', 'linked'], kwargs: usual)
endif
wal_directory = executable('octo-wal-directory', 'cli/wal_directory.c', wal_host, kwargs: plain,
  dependencies: [kernel, dependency('liblz4')], c_args: ['-D_GNU_SOURCE'])
test('octo-wal', python, args: [runner, files('cli/test_octo_wal.py'), octo_wal, wal_directory,
  fuzz_replays['segment']], suite: ['cli', 'short'], kwargs: usual)
transport_peer = executable('transport-peer', 'cli/transport_peer.c', dependencies: shim, kwargs: plain,
  c_args: ['-D_GNU_SOURCE'])
test('transport-interop', debian_python, args: [runner, files('cli/test_transport.py'), transport_peer],
  suite: ['cli', 'timed'], kwargs: usual)
if shim_sources.length() > 0
  test('remote', debian_python, args: [runner, files('cli/test_remote.py'), octod, octoctl, queue_example],
    suite: ['cli', 'timed'], kwargs: usual)
endif
if host_machine.system() == 'linux'
  resp_server = executable('octo-resp-server', 'cli/resp_server.c', dependencies: server, kwargs: plain,
    c_args: strict + ['-D_GNU_SOURCE'])
  test('resp-clients', debian_python, args: [runner, files('cli/test_resp.py'), resp_server], suite: ['cli', 'timed'],
    kwargs: usual)
endif
foreach name, replay : fuzz_replays
  corpus = run_command('sh', '-c', 'ls "$1"/*', 'sh',
    meson.project_source_root() / 'fuzz/corpus' / name, check: true).stdout().strip().split('\n')
  test(name + '-corpus', replay, args: corpus, suite: ['fuzz', 'sanitized'], kwargs: usual)
endforeach

tidy = find_program('clang-tidy-22', 'clang-tidy', required: get_option('clang_tidy'))
if get_option('clang_tidy').allowed() and cc.get_id() == 'clang'
  tidy_command = [files('../tools/lint/tidy.py'), tidy.found() ? tidy.full_path() : 'clang-tidy-22',
    meson.project_build_root()]
  # The static analyzer takes ten minutes on two cores, so only tools/check --long runs it.
  test('clang-tidy', python, args: [tidy_command, '--checks=-clang-analyzer-*'], suite: 'tidy',
    is_parallel: false, kwargs: usual)
  test('clang-analyzer', python, args: tidy_command, suite: 'analyzer', is_parallel: false, kwargs: usual)
endif

test('kernel-purity', python, args: [files('../tools/lint/kernel_purity.py'), kernel_lib],
  suite: ['lint', 'short'], depends: kernel_lib, kwargs: usual)
# The one exception: octo_transport_init has always initialized libsodium for its callers. No result depends on that.
test('server-purity', python, args: [files('../tools/lint/kernel_purity.py'), server_lib, '--server', kernel_lib,
  '--allow', 'sodium_init'], suite: ['lint', 'short'], depends: [server_lib, kernel_lib], kwargs: usual)
test('binary-interface', python, args: [files('../tools/sdk/interface.py'), 'check', public_header_files],
  suite: ['lint', 'short'], kwargs: usual)
test('mutants', python, args: [runner, files('cli/test_mutants.py')], suite: 'lint',
  is_parallel: false, kwargs: usual)
test('check-inputs', python, args: [runner, files('cli/test_check_inputs.py'), meson.project_build_root()],
  depends: [octo_sim, octo_check], suite: 'lint', kwargs: usual)
test('check-stages', python, args: [runner, files('cli/test_check_stages.py')], suite: 'lint', kwargs: usual)
test('lints', python, args: [runner, files('cli/test_lint.py')], suite: 'lint', is_parallel: false,
  kwargs: usual)
test('headers', python, args: [files('../tools/lint/headers.py'), meson.project_source_root(),
  cc.cmd_array()], suite: 'lint', is_parallel: false, kwargs: usual)

if shim_sources.length() > 0
  test('bench-cluster', python, args: [runner, files('cli/test_bench_cluster.py', '../bench/cluster/run.py'),
    meson.project_build_root()], suite: ['bench', 'timed'], depends: [octod, octoctl, octo_load], kwargs: usual)
  subdir('cluster')
endif
