# The engine for unmodified programs. It is not part of the installed archives.
fatal_line_sources = files('logs/exceptions.c', 'logs/fatal_line.c')
if host_machine.system() == 'linux' and host_machine.cpu_family() == 'x86_64'
  programs_sources = fatal_line_sources + files(
    'copier.c', 'engine.c', 'output.c', 'repeat.c', 'swarm.c',
    'clients/deliveries.c', 'clients/driver.c', 'clients/load.c', 'clients/participation.c',
    'clients/recovery_test.c', 'clients/store.c', 'clients/existing_test.c',
    'compose/groups.c', 'compose/init.c', 'compose/keys.c', 'compose/load.c', 'compose/merge.c', 'compose/mounts.c',
    'compose/services.c',
    'coverage/debug_info.c', 'coverage/points.c', 'coverage/scope.c',
    'debug/backward.c', 'debug/cursor.c', 'debug/exec.c', 'debug/follow.c', 'debug/forward.c', 'debug/inspector.c',
    'debug/sources.c', 'debug/stacks.c', 'debug/timeline.c', 'debug/until.c',
    'faults/actions.c', 'faults/aims.c', 'faults/avoid.c', 'faults/clients.c', 'faults/cluster.c', 'faults/damage.c',
    'faults/events.c', 'faults/exits.c', 'faults/injector.c', 'faults/lines.c', 'faults/moments.c', 'faults/node.c',
    'faults/operator.c', 'faults/policies.c', 'faults/replacements.c', 'faults/search.c',
    'faults/steps.c', 'faults/strategies.c', 'faults/ties.c', 'faults/windows.c',
    'faults/network.c', 'faults/network_policy.c', 'faults/conditions.c', 'faults/episode_load.c', 'faults/episode_rest.c', 'faults/episodes.c',
    'gdb/choice.c', 'gdb/conditions.c', 'gdb/connection.c', 'gdb/files.c', 'gdb/packets.c', 'gdb/queries.c',
    'gdb/server.c', 'gdb/session.c',
    'inputs/bundle.c', 'inputs/containers.c', 'inputs/facts.c', 'inputs/host.c', 'inputs/images/cache.c',
    'inputs/images/config.c', 'inputs/images/image.c', 'inputs/images/layer.c', 'inputs/images/manifest.c',
    'inputs/images/store.c', 'inputs/images/tree.c', 'inputs/inputs.c', 'inputs/outputs.c', 'inputs/pack.c',
    'inputs/private_files.c',
    'linux/accounts.c', 'linux/addresses.c', 'linux/advice.c', 'linux/aio.c', 'linux/ancillary.c', 'linux/attributes.c',
    'linux/breakpoints.c', 'linux/calls.c', 'linux/clocks.c', 'linux/connections.c', 'linux/container.c',
    'linux/container_volumes.c',
    'linux/controls.c', 'linux/copies.c', 'linux/crashes.c', 'linux/credentials.c', 'linux/datagrams.c',
    'linux/debug.c', 'linux/descriptors.c', 'linux/devices.c', 'linux/diagnosis.c', 'linux/diagnosis_filter.c',
    'linux/disk.c', 'linux/disk_power.c', 'linux/dns.c', 'linux/dns_message.c', 'linux/exec.c', 'linux/file_events.c',
    'linux/futexes.c', 'linux/generated.c', 'linux/groups.c', 'linux/identity.c', 'linux/image.c', 'linux/inotify.c',
    'linux/inputs.c', 'linux/inspect.c', 'linux/interfaces.c', 'linux/ipc.c', 'linux/kill.c', 'linux/launch.c',
    'linux/listings.c', 'linux/loader.c', 'linux/locks.c', 'linux/loops.c', 'linux/maps.c', 'linux/memory.c',
    'linux/messages.c', 'linux/meter.c', 'linux/model.c', 'linux/mounts.c', 'linux/multicast.c', 'linux/named_sites.c',
    'linux/names.c', 'linux/netlink.c', 'linux/open.c', 'linux/options.c', 'linux/overlay.c', 'linux/pages.c',
    'linux/paths.c', 'linux/pidfds.c', 'linux/pipes.c', 'linux/polling.c', 'linux/ports.c', 'linux/prctl.c',
    'linux/preemptions.c', 'linux/proc.c', 'linux/proc_memory.c', 'linux/proc_net.c', 'linux/proc_process.c',
    'linux/proc_system.c', 'linux/processes.c', 'linux/processor.c', 'linux/ptys.c', 'linux/queue.c',
    'linux/refusals.c', 'linux/regular.c', 'linux/resources.c', 'linux/root.c', 'linux/scheduler.c', 'linux/sdk_file.c',
    'linux/sdk_library.c', 'linux/segments.c', 'linux/semaphores.c', 'linux/signals.c', 'linux/sites.c',
    'linux/sockets.c', 'linux/splice.c', 'linux/stacks.c', 'linux/stand_ins.c', 'linux/start_calls.c', 'linux/starts.c',
    'linux/timers.c', 'linux/transfers.c', 'linux/tree.c', 'linux/unix.c', 'linux/waits.c', 'linux/xattrs.c',
    'linux/clues.c', 'linux/disk_faults.c', 'linux/stalls.c',
    'logs/sanitizers.c', 'logs/sdk_lines.c', 'logs/test_lines.c', 'logs/test_patterns.c',
    'phases/census.c', 'phases/commands.c', 'phases/phases.c', 'phases/recovery.c', 'phases/serving.c',
    'phases/setup.c', 'phases/shared_start.c', 'phases/streaks.c',
    'phases/supervisor.c', 'phases/trial.c',
    'tracer/atomics.c', 'tracer/borrowed.c', 'tracer/copies.c', 'tracer/counters.c', 'tracer/decode.c',
    'tracer/frames.c', 'tracer/inspect.c', 'tracer/lifecycle.c', 'tracer/loops.c', 'tracer/memo.c', 'tracer/observe.c',
    'tracer/patches.c', 'tracer/processor.c', 'tracer/rewind.c', 'tracer/run.c', 'tracer/sites.c', 'tracer/spin.c',
    'tracer/stacks.c', 'tracer/startup.c', 'tracer/storage.c', 'tracer/traps.c', 'tracer/trial.c', 'tracer/vdso.c',
    'tracer/vsyscall.c', 'tracer/watches.c',
    'verdict/causes.c', 'verdict/clues.c',
    'verdict/assertions.c', 'verdict/availability.c', 'verdict/exit_report.c', 'verdict/history_check.c',
    'verdict/operations.c', 'verdict/promises.c', 'verdict/hangs.c', 'verdict/timers.c',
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
