criterion = [dependency('criterion'), cc.find_library('m', required: false)]
# -Wconversion is not for tests: Criterion's macros do not survive it. Criterion tests are processes,
# and a leak or a sanitizer's report must fail them (see HACKING.md).
test_env = environment({
  'ASAN_OPTIONS': 'abort_on_error=1:detect_leaks=1',
  'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1',
  'CRITERION_JOBS': '1',
  'CRITERION_NO_EARLY_EXIT': '1',
})

# Name: what it links. Where sim/ is not linked, a failed assert is the hook's.
hook = files('unit/assert_hook.c')
unit_tests = {
  'adopt': [hook, vfs],
  'command': [[], command],
  'calls_history': [hook, oracle],
  'config': [hook, kernel],
  'decision': [[], sim],
  'drawing': [[], sim],
  'lull': [[], sim],
  'gateway': [hook, gateway],
  'history': [hook, history],
  'identity': [hook, vfs],
  'image': [hook, oracle],
  'image_segments': [hook, oracle],
  'key': [hook, transport],
  'kv': [hook, kernel],
  'kv_calls': [hook, kernel],
  'kv_model': [hook, kernel],
  'kv_scan': [hook, kernel],
  'lease': [hook, vfs],
  'limits': [hook, kernel],
  'linearizable': [hook, oracle],
  'load': [files('../tools/load/answer.c', '../tools/load/histogram.c', '../tools/load/pace.c'), kernel],
  'log': [hook, kernel],
  'log_full': [hook, vfs],
  'log_time': [hook, vfs],
  'members': [hook, kernel],
  'membership': [hook, vfs],
  'memory': [hook, kernel],
  'noise': [hook, transport],
  'oracles': [hook, oracle],
  'oracles_end': [hook, oracle],
  'oracles_lead': [hook, oracle],
  'oracles_losses': [hook, oracle],
  'oracles_reads': [hook, oracle],
  'oracles_replies': [hook, oracle],
  'oracles_storage': [hook, oracle],
  'plan': [[], sim],
  'queue': [[], sim],
  'raft': [hook, vfs],
  'raft_cluster': [hook, vfs],
  'raft_leader': [hook, vfs],
  'reads': [hook, vfs],
  'record': [hook, kernel],
  'resp': [hook, resp],
  'room': [hook, vfs],
  'rpc': [hook, kernel],
  'scenario': [[], sim],
  'sessions': [hook, kernel],
  'install': [hook, kernel],
  'ship': [hook, kernel],
  'snapshot': [hook, kernel],
  'snapshot_transfer': [hook, kernel],
  'snapshot_codec': [hook, kernel],
  'simdisk': [hook, vfs],
  'simdisk_faults': [hook, vfs],
  'simdisk_lies': [hook, vfs],
  'simdisk_model': [hook, vfs],
  'step': [hook, kernel],
  'sum': [[], sim],
  'transfer': [hook, vfs],
  'transport': [hook, transport],
  'transport_refusals': [hook, transport],
  'view': [[], view],
  'wal': [hook, vfs],
  'wal_boots': [hook, vfs],
  'wal_damage': [hook, vfs],
  'wal_dark': [hook, vfs],
  'wal_misread': [hook, vfs],
  'wal_past': [hook, vfs],
  'wal_returned': [hook, vfs],
  'wal_room': [hook, vfs],
  'wal_sweep': [hook, vfs],
  'wire': [hook, kernel],
  'world': [[], sim],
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
    'shim_keeper': [hook, shim],
    'shim_log': [hook, shim],
    'shim_meter': [hook, shim],
    'shim_options': [hook, shim],
    'shim_roster': [hook, shim],
  }
endif

foreach name, needs : unit_tests
  test(name,
    executable('test_' + name, 'unit/test_@0@.c'.format(name), needs[0],
      dependencies: [needs[1], criterion], c_args: ['-D_GNU_SOURCE'], kwargs: plain),
    suite: 'unit', env: test_env, timeout: 900)
endforeach

# Every test file on disk is listed above, or the build fails.
listed = []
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
  posixdisk_threads = executable('posixdisk_threads', 'threads/posixdisk_threads.c', hook,
    posixdisk_sources, files('../vfs/names.c'), include_directories: root, dependencies: threads,
    c_args: strict + ['-D_GNU_SOURCE', '-fsanitize=thread'], link_args: '-fsanitize=thread',
    override_options: ['b_lto=false'])
  test('posixdisk-threads', posixdisk_threads, suite: 'unit', timeout: 120,
    args: meson.current_build_dir() / 'posixdisk_threads.directory')
  service_threads = executable('service_threads', 'threads/service_threads.c', shim_sources, posixdisk_sources,
    include_directories: root, dependencies: [gateway, resp, transport, vfs, libuv, threads],
    c_args: strict + ['-D_GNU_SOURCE', '-DOCTO_VERSION="0"', '-fsanitize=thread'], link_args: '-fsanitize=thread',
    override_options: ['b_lto=false'])
  test('service-threads', python, args: [files('cli/on_free_ports.py'), service_threads], suite: 'unit', timeout: 120)
endif

episodes = executable('octo-episodes', 'golden/episodes.c', 'golden/cluster.c',
  dependencies: [vfs, kernel], c_args: ['-D_GNU_SOURCE'], kwargs: plain)
test('golden', python, args: [files('golden/golden.py'), episodes, meson.current_source_dir() / 'golden'],
  suite: 'golden', env: test_env)

# A machine that lives by log time, under the simulator.
lease = executable('octo-lease', 'lease.c', dependencies: sim, c_args: strict, kwargs: plain)
test('log-time', lease, args: ['--seeds', '1..60', '--ops', '300', '-q'], suite: 'cli', env: test_env)

# Machines of users, each wrong in one way.
own_machine = executable('octo-own-machine', 'cli/own_machine.c', dependencies: farm, kwargs: plain,
  c_args: strict + ['-D_GNU_SOURCE'])
test('own-machine', python, args: [files('cli/test_own_machine.py'), own_machine,
  shim_sources.length() > 0 ? lease_example : 'none', octo_sim], suite: 'cli', timeout: 300, env: test_env)

test('released', python, args: [files('cli/test_released.py'), octo_sim, octo_farm], suite: 'cli', env: test_env)
# Nodes of the release and of this tree in one cluster.
upgrade = executable('upgrade', 'upgrade/main.c', dependencies: cc.find_library('dl', required: false), kwargs: plain,
  c_args: ['-D_GNU_SOURCE'])
upgrade_new = shared_module('upgrade-new', 'upgrade/host.c', 'upgrade/directory.c', dependencies: kernel, name_prefix: '',
  kwargs: plain, c_args: ['-D_GNU_SOURCE'])
upgrade_old = custom_target('upgrade-1b6dbea.so', output: 'upgrade-1b6dbea.so',
  depend_files: files('upgrade/host.c', 'upgrade/host.h', 'upgrade/directory.c', 'upgrade/directory.h'),
  input: ['upgrade/build.py', first_archive],
  command: [python, '@INPUT0@', '@INPUT1@', '@OUTPUT@', cc.cmd_array()])
test('upgrade', upgrade, args: [upgrade_old, upgrade_new, '30'], suite: 'cli', timeout: 120, env: test_env)
upgrade_node = executable('upgrade-node', 'upgrade/node.c', dependencies: cc.find_library('dl', required: false),
  kwargs: plain, c_args: ['-D_GNU_SOURCE'])
test('upgrade-processes', python, args: [files('upgrade/test_processes.py'), upgrade_node, upgrade_old, upgrade_new],
  suite: 'cluster', timeout: 300, env: test_env)

test('saved-files', python, args: [files('cli/test_saved_files.py'), octo_sim], suite: 'cli', env: test_env)

test('octo-sim', python, args: [files('cli/test_octo_sim.py'), octo_sim], suite: 'cli', timeout: 300,
  env: test_env)
test('view', python, args: [files('view/test_page.py'), octo_view, octo_sim, octo_check], suite: 'view', timeout: 600,
  env: test_env)
test('view-plans', python, args: [files('view/test_plans.py'), meson.project_build_root()], suite: 'view', timeout: 1800,
  env: test_env)
tsc = find_program('tsc', required: false)
if tsc.found()
  test('page-types', tsc, args: ['--noEmit', '--allowJs', '--checkJs', '--strict', '--target', 'es2022', '--lib',
    'es2022,dom,dom.iterable', view_scripts], suite: 'lint', timeout: 300)
endif
test('octo-check', python, args: [files('cli/test_octo_check.py'), octo_check], suite: 'cli',
  env: test_env)
test('octo-view', python, args: [files('cli/test_octo_view.py'), octo_view, octo_sim, octo_check, octo_farm],
  suite: 'cli', timeout: 300, env: test_env)
test('octo-min', python, args: [files('cli/test_octo_min.py'), octo_min], suite: 'cli', timeout: 300,
  env: test_env)
test('octo-min-table', python, args: [files('cli/test_octo_min_table.py'), octo_sim], suite: 'cli',
  env: test_env)
test('scenarios', python, args: [files('cli/test_scenarios.py'), octo_sim], suite: 'cli', timeout: 900,
  env: test_env)
test('scenario-extremes', python, args: [files('cli/test_scenario_extremes.py'), octo_sim], suite: 'cli',
  timeout: 900, env: test_env)
test('octo-sweep', python, args: [files('cli/test_octo_sweep.py'), octo_sweep], suite: 'cli',
  timeout: 600, env: test_env)
farm_trapped = executable('octo-farm-trapped', 'cli/farm_machine.c', dependencies: farm, kwargs: plain,
  c_args: ['-D_GNU_SOURCE'])
test('octo-farm', python, args: [files('cli/test_octo_farm.py'), octo_farm, farm_trapped],
  suite: 'cli', timeout: 600, env: test_env)
test('octo-farm-reports', python, args: [files('cli/test_octo_farm_reports.py'), octo_farm, farm_trapped,
  octo_sim], suite: 'cli', timeout: 600, env: test_env)
kv_machine = executable('octo-kv-machine', 'cli/kv_machine.c', dependencies: kernel, kwargs: plain,
  c_args: ['-D_GNU_SOURCE'])
test('kv-redis', python, args: [files('cli/test_kv_redis.py'), kv_machine], suite: 'cli', timeout: 300,
  env: test_env)
if shim_sources.length() > 0
  test('octod-usage', python, args: [files('cli/test_octod_usage.py'), octod, octoctl], suite: 'cli',
    env: test_env)
  test('octod', python, args: [files('cli/test_octod.py'), octod, octoctl], suite: 'cli',
    timeout: 300, env: test_env, is_parallel: false)
  test('octo-load', python, args: [files('cli/test_octo_load.py'), octo_load, octo_check, octod, octoctl],
    suite: 'cli', timeout: 300, env: test_env, is_parallel: false)
  # It goes before the C library of a process, so no sanitizer goes into it.
  bad_disk = shared_module('bad-disk', 'cli/bad_disk.c', c_args: strict + ['-D_GNU_SOURCE'],
    dependencies: cc.find_library('dl', required: false), name_prefix: '',
    override_options: ['b_sanitize=none', 'b_lto=false'])
  test('octod-disk', python, args: [files('cli/test_octod_disk.py'), octod, octoctl, bad_disk],
    suite: 'cli', timeout: 300, env: test_env, is_parallel: false)
  test('backup', python, args: [files('cli/test_backup.py'), octod, octoctl, octo_wal], suite: 'cli',
    timeout: 900, env: test_env, is_parallel: false)
  test('metrics', python, args: [files('cli/test_metrics.py'), octod, octoctl], suite: 'cli',
    timeout: 300, env: test_env, is_parallel: false)
  test('octod-unit', python, args: [files('cli/test_unit.py'), octod_unit, octod, octoctl], suite: 'cli',
    timeout: 300, env: test_env, is_parallel: false)
  test('running', python, args: [files('cli/test_running.py'), octod, octoctl, octo_wal, octod_unit,
    files('../tools/octod/octo.conf')], suite: 'cli', timeout: 600, env: test_env, is_parallel: false)
  service_peer = executable('octo-service-peer', 'cli/service_peer.c', dependencies: shim, c_args: strict,
    kwargs: plain)
  test('libocto', python, args: [files('cli/test_service.py'), service_peer, octoctl, node, lease_example, requests], suite: 'cli',
    timeout: 300, env: test_env, is_parallel: false)
  test('examples', python, args: [files('cli/test_examples.py'), log_example, bank, counter_node, node], suite: 'cli', timeout: 300,
    env: test_env, is_parallel: false)
  test('ship-files', python, args: [files('cli/test_ship.py'), ship_example, octoctl], suite: 'cli',
    timeout: 600, env: test_env, is_parallel: false)
  test('same-kernel', python, args: [files('cli/test_same_kernel.py'), meson.project_build_root(),
    'tools/octod', 'tools/octo-sim'], suite: 'lint')
endif
# What is installed, and programs outside of the tree that use it.
as_built = get_option('b_sanitize') == 'none' ? [] : ['-fsanitize=' + get_option('b_sanitize')]
as_built += plain['link_args']
test('installed', python, args: [files('cli/test_installed.py'), meson.project_build_root(), get_option('prefix'),
  find_program('meson').full_path(), files('lease.c'), cc.cmd_array(), as_built], suite: 'cli',
  depends: sdk_archives, env: test_env, timeout: 900)
wal_directory = executable('octo-wal-directory', 'cli/wal_directory.c', wal_host, kwargs: plain,
  dependencies: [kernel, dependency('liblz4')], c_args: ['-D_GNU_SOURCE'])
test('octo-wal', python, args: [files('cli/test_octo_wal.py'), octo_wal, wal_directory,
  fuzz_replays['segment']], suite: 'cli',
  timeout: 300, env: test_env)
transport_peer = executable('transport-peer', 'cli/transport_peer.c', dependencies: transport, kwargs: plain,
  c_args: ['-D_GNU_SOURCE'])
# Debian's own Python is the one that has Debian's packages.
debian_python = find_program('/usr/bin/python3', 'python3')
test('transport-interop', debian_python, args: [files('cli/test_transport.py'), transport_peer],
  suite: 'cli', timeout: 300, env: test_env)
if host_machine.system() == 'linux' and find_program('redis-cli', required: false).found()
  resp_server = executable('octo-resp-server', 'cli/resp_server.c', dependencies: [resp, kernel], kwargs: plain,
    c_args: strict + ['-D_GNU_SOURCE'])
  test('resp-clients', debian_python, args: [files('cli/test_resp.py'), resp_server], suite: 'cli',
    timeout: 300, env: test_env)
endif
foreach name, replay : fuzz_replays
  corpus = run_command('sh', '-c', 'ls "$1"/*', 'sh',
    meson.project_source_root() / 'fuzz/corpus' / name, check: true).stdout().strip().split('\n')
  test(name + '-corpus', replay, args: corpus, suite: 'fuzz', env: test_env)
endforeach

# What is built from these folders, as many at a time as there are cores.
tidy = find_program('run-clang-tidy-14', 'run-clang-tidy', required: get_option('clang_tidy'))
if tidy.found() and cc.get_id() == 'clang'
  test('clang-tidy', tidy, args: ['-quiet', '-p', meson.project_build_root(),
    '/(kernel|vfs|oracle|sim|shim|tests/unit|tools/(command|history|view|load|octod|octoctl))/'],
    suite: 'tidy', timeout: 1800)
endif

test('kernel-purity', python, args: [files('../tools/lint/kernel_purity.py'), kernel_lib],
  suite: 'lint', depends: kernel_lib)
test('headers', python, args: [files('../tools/lint/headers.py'), meson.project_source_root(),
  cc.cmd_array()], suite: 'lint', timeout: 120)

if posixdisk_sources.length() > 0
  test('octo-bench-wal', octo_bench_wal, args: ['--quick', '--rounds', '1', '--json'], suite: 'bench', timeout: 120)
endif

if shim_sources.length() > 0
  test('bench-cluster', python, args: [files('cli/test_bench_cluster.py', '../bench/cluster/run.py'),
    meson.project_build_root()], suite: 'bench', depends: [octod, octoctl, octo_load], timeout: 600,
    env: test_env, is_parallel: false)
  subdir('cluster')
endif
