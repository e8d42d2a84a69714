# Where they are optimized as a whole, simulators are compiled for a fixed address, unless b_pie asks otherwise: a run
# takes a hundredth fewer instructions. Not so what listens to a network. With sanitizers, a fixed address saves
# relocating 14 MB of their pointers at each start.
fixed = []
if (get_option('b_lto') or get_option('b_sanitize') != 'none') and not get_option('b_pie') and cc.get_id() == 'gcc'
  fixed = cc.get_supported_link_arguments('-fno-pie', '-no-pie', '-fno-plt')
endif
optional_fixed = lto_all ? {'link_args': fixed} : plain

octo_sim = executable('octo-sim', 'octo-sim.c', dependencies: [programs_engine, sim, quic], c_args: strict, link_args: fixed,
  install: true)

octo_min = executable('octo-min', 'octo-min.c', dependencies: [programs_engine, sim, quic], c_args: strict, kwargs: optional_fixed,
  install: true)

octo_view = executable('octo-view', 'octo-view.c', dependencies: [view, common],
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto, install: true)

octo_check = executable('octo-check', 'octo-check.c', dependencies: [sim, history],
  c_args: strict + ['-D_GNU_SOURCE'],
  kwargs: optional_lto, install: true)

wal_tool_sources = files(
  'wal/arguments.c',
  'wal/directory.c',
  'wal/dump.c',
  'wal/explain.c',
  'wal/formats.c',
  'wal/identity.c',
  'wal/judge.c',
  'wal/meaning.c',
  'wal/notes.c',
  'wal/output.c',
  'wal/run.c',
  'wal/scan.c',
  'wal/snapshot.c',
  'wal/survey.c',
  'wal/verify.c',
  'wal/vote.c',
)
wal_tool_lib = static_library('octo-wal-tool', wal_tool_sources, include_directories: root,
  dependencies: [kernel, common, dependency('liblz4'), xxhash.partial_dependency(compile_args: true, includes: true)],
  c_args: strict + ['-D_GNU_SOURCE'])
wal_tool = declare_dependency(link_with: wal_tool_lib, dependencies: [kernel, common, dependency('liblz4')])
octo_wal = executable('octo-wal', 'octo-wal.c', dependencies: wal_tool,
  c_args: strict + ['-D_GNU_SOURCE'], kwargs: optional_lto, install: true)

sweep_sources = files(
  'octo-sweep.c',
  'sweep/damage.c',
  'sweep/host.c',
  'sweep/judge.c',
  'sweep/points.c',
  'sweep/same.c',
  'sweep/script.c',
  'sweep/world.c',
)
octo_sweep = executable('octo-sweep', sweep_sources, dependencies: [vfs, server, common],
  c_args: strict + ['-D_GNU_SOURCE'],
  install: true)

octo_farm = executable('octo-farm', 'octo-farm.c', dependencies: [programs_engine, farm, quic], c_args: strict, kwargs: optional_fixed,
  install: true)

# A node of a real cluster, and what people do to it.
if shim_sources.length() > 0
  octod = executable('octod', 'octod.c', 'octod/settings.c', dependencies: [shim, common],
    c_args: strict + ['-D_GNU_SOURCE'],
    install: true)
  octoctl = executable('octoctl', 'octoctl.c', 'octoctl/backup.c', 'octoctl/can_stop.c',
    'octoctl/members.c', 'octoctl/transfer.c',
    'octoctl/upgrade.c', 'octod/settings.c',
    'octod/status.c', dependencies: [shim, common, wal_tool, dependency('jansson')],
    c_args: strict + ['-D_GNU_SOURCE'],
    kwargs: optional_lto, install: true)

  load_sources = files(
    'load/answer.c',
    'load/clients.c',
    'load/histogram.c',
    'load/link.c',
    'load/nodes.c',
    'load/options.c',
    'load/pace.c',
    'load/record.c',
    'load/report.c',
    'load/tally.c',
    'load/workload.c',
  )
  octo_load = executable('octo-load', 'octo-load.c', load_sources, include_directories: root,
    dependencies: [shim, common, history],
    c_args: strict + ['-D_GNU_SOURCE'],
    kwargs: optional_lto, install: true)
  # systemd looks in lib, whatever libdir is.
  systemd_dir = get_option('prefix') / 'lib'
  octod_unit = configure_file(input: 'octod/octod.service.in', output: 'octod.service',
    configuration: {'bindir': get_option('prefix') / get_option('bindir')}, install: true,
    install_dir: systemd_dir / 'systemd/system')
  install_data('octod/octo.conf', install_dir: systemd_dir / 'sysusers.d')
endif
