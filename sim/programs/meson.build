# The engine for unmodified programs. It is not part of the installed archives.
fatal_line_sources = files('exceptions.c', 'fatal_line.c')
if host_machine.system() == 'linux' and host_machine.cpu_family() == 'x86_64'
  programs_sources = fatal_line_sources + files(
    'availability.c', 'commands.c', 'engine.c', 'operations.c', 'output.c', 'setup.c', 'supervisor.c', 'swarm.c', 'phases.c',
    'driver.c', 'exit_report.c', 'judge.c', 'sanitizers.c', 'service.c', 'serving.c',
    'linux/controls.c', 'linux/groups.c', 'linux/prctl.c', 'linux/refusals.c', 'linux/resources.c',
    'linux/addresses.c', 'linux/attributes.c', 'linux/calls.c', 'linux/clocks.c', 'linux/connections.c',
    'linux/datagrams.c', 'linux/descriptors.c', 'linux/devices.c', 'linux/disk.c', 'linux/exec.c', 'linux/futexes.c',
    'linux/identity.c', 'linux/image.c', 'linux/inspect.c', 'linux/interfaces.c', 'linux/launch.c', 'linux/listings.c', 'linux/locks.c',
    'linux/memory.c', 'linux/messages.c', 'linux/model.c', 'linux/names.c', 'linux/options.c', 'linux/pipes.c',
    'linux/polling.c', 'linux/processes.c', 'linux/queue.c', 'linux/regular.c', 'linux/root.c', 'linux/scheduler.c',
    'linux/signals.c', 'linux/sockets.c', 'linux/timers.c', 'linux/transfers.c', 'linux/tree.c',
    'linux/advice.c', 'linux/maps.c', 'linux/pages.c', 'linux/segments.c',
    'linux/aio.c', 'linux/inotify.c', 'linux/inputs.c',
    'linux/file_events.c', 'linux/open.c', 'linux/paths.c',
    'linux/splice.c', 'linux/ipc.c', 'linux/pidfds.c', 'linux/semaphores.c', 'linux/xattrs.c',
    'linux/accounts.c', 'linux/container.c', 'linux/credentials.c', 'linux/disk_power.c', 'linux/overlay.c',
    'inputs/containers.c', 'inputs/images/cache.c', 'inputs/images/config.c', 'inputs/images/image.c',
    'inputs/images/layer.c', 'inputs/images/manifest.c', 'inputs/images/store.c', 'inputs/images/tree.c',
    'linux/kill.c', 'linux/ptys.c', 'linux/waits.c',
    'inputs/bundle.c', 'inputs/host.c', 'inputs/inputs.c', 'inputs/outputs.c', 'inputs/pack.c', 'inputs/private_files.c',
    'linux/processor.c', 'tracer/decode.c', 'tracer/frames.c', 'tracer/patches.c',
    'tracer/processor.c', 'tracer/sites.c', 'tracer/startup.c', 'tracer/watches.c', 'tracer/trial.c',
    'tracer/vsyscall.c',
    'linux/ancillary.c', 'linux/multicast.c', 'linux/netlink.c', 'linux/ports.c', 'linux/unix.c',
    'tracer/counters.c',
    'tracer/inspect.c', 'tracer/lifecycle.c', 'tracer/run.c', 'tracer/spin.c', 'tracer/storage.c', 'tracer/vdso.c',
    'linux/loader.c', 'linux/meter.c', 'linux/crashes.c', 'inputs/facts.c',
    'linux/diagnosis.c', 'linux/mounts.c', 'linux/proc.c', 'linux/proc_memory.c', 'linux/proc_net.c',
    'linux/diagnosis_filter.c', 'linux/proc_process.c', 'linux/proc_system.c',
    'assertions.c', 'sdk_lines.c', 'linux/sdk_file.c',
    'linux/named_sites.c', 'linux/preemptions.c', 'linux/sites.c', 'tracer/stacks.c',
    'repeat.c', 'linux/breakpoints.c', 'linux/generated.c', 'linux/loops.c', 'linux/stacks.c',
    'tracer/atomics.c', 'tracer/loops.c', 'tracer/rewind.c',
    'start.c', 'copier.c', 'linux/copies.c', 'tracer/copies.c', 'tracer/borrowed.c', 'tracer/memo.c',
    'debug/backward.c', 'debug/cursor.c', 'debug/exec.c', 'debug/follow.c', 'debug/forward.c', 'debug/inspector.c',
    'debug/sources.c', 'debug/stacks.c', 'debug/timeline.c', 'debug/until.c', 'linux/debug.c', 'tracer/observe.c',
    'gdb/choice.c', 'gdb/conditions.c', 'gdb/connection.c', 'gdb/files.c', 'gdb/packets.c', 'gdb/queries.c',
    'gdb/server.c', 'gdb/session.c',
    'coverage/debug_info.c', 'coverage/points.c', 'coverage/scope.c', 'tracer/traps.c',
    'compose/keys.c', 'compose/load.c', 'compose/merge.c', 'compose/services.c',
    'linux/start_calls.c', 'linux/starts.c',
    'census.c', 'deliveries.c', 'promises.c', 'recovery.c',
    'faults/avoid.c',
    'faults/actions.c', 'faults/clients.c', 'faults/cluster.c', 'faults/damage.c', 'faults/events.c', 'faults/exits.c',
    'faults/injector.c', 'faults/lines.c', 'faults/node.c', 'faults/replacements.c', 'faults/search.c',
    'faults/steps.c', 'faults/strategies.c',
    'faults/aims.c', 'faults/moments.c', 'faults/operator.c', 'faults/policies.c', 'faults/windows.c',
    'faults/pairs.c', 'faults/ties.c', 'load.c',
    'linux/dns.c', 'linux/dns_message.c',
  ) + custom_target('call-names', output: 'call_names.c',
    command: [python, files('tracer/names.py'), '@OUTPUT@', cc.cmd_array()])
  # Only --stacks and --coverage use it, for source lines.
  libdw = dependency('libdw').partial_dependency(link_args: true, links: true)
  # The shared libarchive loads a dozen libraries for other formats than tar, gzip and zstd.
  archive = cc.find_library('archive', has_headers: 'archive.h', static: true, required: false)
  archive = archive.found() ? [archive, dependency('libzstd'), dependency('zlib')] : dependency('libarchive')
else
  archive = []
  libdw = []
  programs_sources = files('unsupported.c')
endif
programs_lib = static_library('octo-programs', programs_sources, include_directories: root,
  dependencies: [dependency('jansson'), archive, lz4, sodium], c_args: strict + ['-D_GNU_SOURCE'])
programs_engine = declare_dependency(link_with: programs_lib,
  dependencies: [history, sim, libdw, cc.find_library('rt', required: false)])
