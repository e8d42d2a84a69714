# One process, pure: the simulator and the shim both run it.
server_sources = files(
  'admin/can_stop.c',
  'admin/commands.c',
  'admin/forward.c',
  'admin/links.c',
  'admin/members.c',
  'admin/metrics.c',
  'admin/quic_metrics.c',
  'admin/readiness.c',
  'admin/requests.c',
  'admin/snapshots.c',
  'admin/status.c',
  'admin/upgrade.c',
  'backup/backup.c',
  'backup/backup_file.c',
  'backup/capacity.c',
  'backup/directory.c',
  'backup/files.c',
  'backup/founders.c',
  'backup/init.c',
  'backup/recover.c',
  'backup/restore.c',
  'backup/runner.c',
  'base/address.c',
  'base/text.c',
  'clients/calls.c',
  'clients/check.c',
  'clients/failover.c',
  'clients/info.c',
  'clients/redis.c',
  'clients/share.c',
  'clients/stalls.c',
  'clients/waits.c',
  'gateway/admission.c',
  'gateway/check.c',
  'gateway/clients.c',
  'gateway/inbound.c',
  'gateway/frames.c',
  'gateway/gateway.c',
  'gateway/lists.c',
  'gateway/window.c',
  'peers/about.c',
  'peers/addresses.c',
  'peers/connections.c',
  'peers/directories.c',
  'peers/duplicates.c',
  'peers/founders.c',
  'peers/membership.c',
  'peers/messages.c',
  'peers/names.c',
  'peers/port.c',
  'peers/quic.c',
  'peers/releases.c',
  'peers/table.c',
  'process/commit_file.c',
  'process/config.c',
  'process/diagnostics.c',
  'process/digests.c',
  'process/directories_file.c',
  'process/halt.c',
  'process/kernel.c',
  'process/lifecycle.c',
  'process/log.c',
  'process/meter.c',
  'process/options.c',
  'process/server.c',
  'process/ignored.c',
  'process/iteration.c',
  'resp/block.c',
  'resp/client.c',
  'resp/client_command.c',
  'resp/command.c',
  'resp/command_docs.c',
  'resp/config.c',
  'resp/flow.c',
  'resp/glob.c',
  'resp/here.c',
  'resp/info.c',
  'resp/inline.c',
  'resp/multi.c',
  'resp/parser.c',
  'resp/remote.c',
  'resp/reply.c',
  'resp/sentinel.c',
  'resp/session.c',
  'resp/watch.c',
  'transport/duplicates.c',
  'transport/endpoint.c',
  'transport/handshake.c',
  'transport/key.c',
  'transport/lanes.c',
  'transport/noise.c',
  'plain/plain.c',
  'transport/pool.c',
  'transport/queue.c',
  'transport/record.c',
  'transport/suite_sodium.c',
)
server_lib = static_library('octo-server', server_sources, json_sources, include_directories: root,
  c_args: simulation_args + ['-D_GNU_SOURCE'], dependencies: kernel)
server = declare_dependency(link_with: server_lib, dependencies: kernel)

# QUIC does no I/O either, but its libraries use the heap, so it is an archive apart.
quic_packages = ['libngtcp2', 'libngtcp2_crypto_gnutls', 'gnutls']
quic_needs = []
has_quic = true
# quic/compat.h knows the interfaces of ngtcp2 0.12 and 1.x. Each version between them has another one.
ngtcp2 = dependency('libngtcp2', required: get_option('quic'))
ngtcp2_is_old = ngtcp2.found() and ngtcp2.version().version_compare('<0.13')
ngtcp2_version = ngtcp2_is_old ? ['>=0.12.1', '<0.13'] : ['>=1.0.0', '<2']
foreach name, version : {'libngtcp2': ngtcp2_version, 'libngtcp2_crypto_gnutls': ngtcp2_version, 'gnutls': '>=3.7.5'}
  quic_needs += dependency(name, version: version, required: get_option('quic'))
  has_quic = has_quic and quic_needs[-1].found()
endforeach
quic_sources = files('quic/connection.c', 'quic/endpoint.c', 'quic/frames.c', 'quic/handshake.c', 'quic/lanes.c',
  'quic/listener.c', 'quic/peers.c', 'quic/tls.c')
if not has_quic
  quic_packages = []
  quic_needs = []
  quic_sources = files('quic/absent.c')
endif
quic_lib = static_library('octo-quic-endpoint', quic_sources, include_directories: root,
  c_args: strict + ['-D_GNU_SOURCE'], dependencies: [kernel, quic_needs])
quic = declare_dependency(link_with: [quic_lib, server_lib], dependencies: [server, quic_needs])
