# The engine for unmodified programs. It is not part of the installed archives.
fatal_line_sources = files('logs/clean_line.c', 'logs/descriptions.c', 'logs/exceptions.c', 'logs/fatal_line.c', 'logs/last_error.c', 'logs/uncaught.c',
  'logs/wrappers.c')
test_reader_sources = files('logs/test_launchers.c', 'logs/test_lines.c', 'logs/test_patterns.c', 'logs/test_reports.c',
  'logs/test_runner.c', 'logs/test_table.c')
stack_reader_sources = files(
  'stacks/go.c',
  'stacks/guest.c',
  'stacks/java.c',
  'stacks/python.c',
  'stacks/summary.c',
)
if host_machine.system() == 'linux' and host_machine.cpu_family() == 'x86_64'
  programs_sources = answer_sources + fatal_line_sources + test_reader_sources + stack_reader_sources + files(
    'copier.c', 'engine.c', 'output.c', 'repeat.c', 'state.c',
    'clients/adapter.c', 'clients/clients.c', 'clients/trial.c', 'clients/trial_actions.c',
    'compose/groups.c', 'compose/init.c', 'compose/keys.c', 'compose/load.c', 'compose/merge.c', 'compose/mounts.c',
    'compose/services.c',
    'coverage/debug_info.c', 'coverage/points.c', 'coverage/scope.c',
    'debug/backward.c', 'debug/cursor.c', 'debug/exec.c', 'debug/follow.c', 'debug/forward.c', 'debug/inspector.c',
    'debug/sources.c', 'debug/stacks.c', 'debug/timeline.c', 'debug/until.c',
    'faults/actions.c', 'faults/aims.c', 'faults/avoid.c', 'faults/clients.c', 'faults/cluster.c', 'faults/damage.c',
    'faults/events.c', 'faults/exits.c', 'faults/flapping.c', 'faults/injector.c', 'faults/lines.c',
    'faults/moments.c', 'faults/node.c',
    'faults/operator.c', 'faults/policies.c', 'faults/replacements.c', 'faults/search.c',
    'faults/steps.c', 'faults/strategies.c', 'faults/ties.c', 'faults/windows.c',
    'faults/network.c', 'faults/network_policy.c', 'faults/conditions.c', 'faults/episode_load.c',
    'faults/episode_operator.c', 'faults/episode_rest.c', 'faults/episodes.c',
    'faults/availability.c', 'faults/last_restart.c', 'faults/launch.c', 'faults/overlaps.c', 'faults/supervisor.c',
    'faults/clocks.c', 'faults/clock_policy.c', 'faults/resets.c', 'faults/sparing.c',
    'faults/reference.c', 'faults/reference_steps.c',
    'gdb/choice.c', 'gdb/conditions.c', 'gdb/connection.c', 'gdb/files.c', 'gdb/packets.c', 'gdb/queries.c',
    'gdb/server.c', 'gdb/session.c',
    'inputs/bundle.c', 'inputs/containers.c', 'inputs/facts.c', 'inputs/host.c', 'inputs/images/cache.c',
    'inputs/images/config.c', 'inputs/images/image.c', 'inputs/images/layer.c', 'inputs/images/manifest.c',
    'inputs/images/store.c', 'inputs/images/tree.c', 'inputs/inputs.c', 'inputs/locales.c', 'inputs/outputs.c',
    'inputs/pack.c', 'inputs/private_files.c', 'inputs/strays.c',
    'kinds/crash_test.c', 'kinds/existing_test.c', 'kinds/own_clients.c', 'kinds/services.c',
    'kinds/store/calls.c', 'kinds/store/rereads.c', 'kinds/store/store.c', 'kinds/store/warnings.c',
    'kinds/workload/comparison.c', 'kinds/workload/driver.c', 'kinds/workload/due.c', 'kinds/workload/load.c',
    'kinds/workload/recovery.c', 'kinds/workload/survivals.c', 'kinds/workload/recovery_test.c', 'kinds/workload/removes.c',
    'kinds/workload/workload.c',
    'linux/callers.c', 'linux/calls.c', 'linux/clues.c', 'linux/copies.c', 'linux/debug.c', 'linux/identity.c', 'linux/inspect.c',
    'linux/meter.c', 'linux/model.c', 'linux/processor.c', 'linux/refusals.c',
    'linux/containers/accounts.c', 'linux/containers/container.c', 'linux/containers/container_volumes.c',
    'linux/containers/overlay.c',
    'linux/disk/disk.c', 'linux/disk/disk_faults.c', 'linux/disk/disk_power.c', 'linux/disk/image.c',
    'linux/files/aio.c', 'linux/files/attributes.c', 'linux/files/controls.c', 'linux/files/descriptors.c',
    'linux/files/devices.c', 'linux/files/file_events.c', 'linux/files/inotify.c', 'linux/files/inputs.c',
    'linux/files/listings.c', 'linux/files/locks.c', 'linux/files/mounts.c', 'linux/files/names.c',
    'linux/files/open.c', 'linux/files/paths.c', 'linux/files/pipes.c', 'linux/files/polling.c', 'linux/files/ptys.c',
    'linux/files/queue.c', 'linux/files/regular.c', 'linux/files/root.c', 'linux/files/splice.c',
    'linux/files/transfers.c', 'linux/files/tree.c', 'linux/files/xattrs.c',
    'linux/ipc/futexes.c', 'linux/ipc/ipc.c', 'linux/ipc/segments.c', 'linux/ipc/semaphores.c',
    'linux/memory/advice.c', 'linux/memory/maps.c', 'linux/memory/memory.c', 'linux/memory/pages.c',
    'linux/network/addresses.c', 'linux/network/ancillary.c', 'linux/network/connections.c',
    'linux/network/datagrams.c', 'linux/network/diagnosis.c', 'linux/network/diagnosis_filter.c', 'linux/network/dns.c',
    'linux/network/dns_message.c', 'linux/network/interfaces.c', 'linux/network/messages.c',
    'linux/network/multicast.c', 'linux/network/netlink.c', 'linux/network/options.c', 'linux/network/ports.c',
    'linux/network/sockets.c', 'linux/network/unix.c',
    'linux/proc/proc.c', 'linux/proc/proc_memory.c', 'linux/proc/proc_net.c', 'linux/proc/proc_process.c',
    'linux/proc/proc_system.c',
    'linux/processes/crashes.c', 'linux/processes/credentials.c', 'linux/processes/exec.c', 'linux/processes/groups.c',
    'linux/processes/kill.c', 'linux/processes/launch.c', 'linux/processes/loader.c', 'linux/processes/pidfds.c',
    'linux/processes/prctl.c', 'linux/processes/processes.c', 'linux/processes/resources.c',
    'linux/processes/signals.c', 'linux/processes/waits.c',
    'linux/sdk/sdk_file.c', 'linux/sdk/sdk_library.c', 'linux/sdk/stand_ins.c',
    'linux/threads/breakpoints.c', 'linux/threads/client_stalls.c', 'linux/threads/generated.c',
    'linux/threads/locks.c', 'linux/threads/loops.c', 'linux/threads/named_sites.c',
    'linux/threads/preemptions.c', 'linux/threads/scheduler.c', 'linux/threads/sites.c', 'linux/threads/stacks.c',
    'linux/threads/rounds.c', 'linux/threads/spins.c', 'linux/threads/stalls.c', 'linux/threads/stuck.c',
    'linux/time/clocks.c', 'linux/time/timers.c',
    'logs/sanitizers.c', 'logs/sdk_lines.c',
    'phases/commands.c', 'phases/phases.c', 'phases/ready_again.c', 'phases/serving.c', 'phases/setup.c',
    'phases/first_write.c', 'phases/shared_start.c',
    'phases/swarm.c', 'phases/warnings.c',
    'tracer/atomics.c', 'tracer/borrowed.c', 'tracer/copies.c', 'tracer/counters.c', 'tracer/decode.c',
    'tracer/frames.c', 'tracer/inspect.c', 'tracer/lifecycle.c', 'tracer/limits.c', 'tracer/loops.c', 'tracer/memo.c',
    'tracer/observe.c',
    'tracer/patches.c', 'tracer/processor.c', 'tracer/rewind.c', 'tracer/run.c', 'tracer/sites.c', 'tracer/spin.c',
    'tracer/stacks.c', 'tracer/startup.c', 'tracer/storage.c', 'tracer/traps.c', 'tracer/trial.c', 'tracer/vdso.c',
    'tracer/vsyscall.c', 'tracer/watches.c',
    'verdict/ages.c',
    'verdict/assertions.c', 'verdict/causes.c', 'verdict/census.c', 'verdict/clues.c', 'verdict/deliveries.c',
    'verdict/exit_report.c', 'verdict/harms.c', 'verdict/history_check.c', 'verdict/holders.c', 'verdict/operations.c',
    'verdict/losses.c', 'verdict/participation.c', 'verdict/stacks.c',
    'verdict/streaks.c', 'verdict/tests.c', 'verdict/timers.c', 'verdict/verdict.c',
  ) + custom_target('call-names', output: 'call_names.c',
    command: [python, files('tracer/names.py'), '@OUTPUT@', cc.cmd_array()])
  # Only --stacks and --coverage use it, for source lines.
  libdw = dependency('libdw').partial_dependency(link_args: true, links: true)
  expat = dependency('expat')
  # The shared libarchive loads a dozen libraries for other formats than tar, gzip and zstd.
  archive = cc.find_library('archive', has_headers: 'archive.h', static: true, required: false)
  archive = archive.found() ? [archive, dependency('libzstd'), dependency('zlib')] : dependency('libarchive')
else
  archive = []
  expat = []
  libdw = []
  programs_sources = files('unsupported.c')
endif
programs_lib = static_library('octo-programs', programs_sources, include_directories: root,
  dependencies: [dependency('jansson'), expat, archive, lz4, sodium], c_args: strict + ['-D_GNU_SOURCE'])
programs_engine = declare_dependency(link_with: programs_lib,
  dependencies: [history, sim, libdw, cc.find_library('rt', required: false)])
