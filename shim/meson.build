# Real I/O: one node as a process. Linux only, as its disk is.
shim_sources = []
if posixdisk_sources.length() > 0
  libuv = dependency('libuv')
  shim_sources = files(
    'backup/commands.c',
    'backup/output.c',
    'backup/storage.c',
    'control/loops.c',
    'control/members.c',
    'control/request.c',
    'control/snapshot.c',
    'control/transfer.c',
  'control/upgrade.c',
    'host/disk.c',
    'host/apply_record.c',
    'host/certificate.c',
    'host/host.c',
    'host/lanes.c',
    'host/metrics_http.c',
    'host/process.c',
    'host/resolver.c',
    'host/sockets.c',
    'host/system_metrics.c',
    'host/udp.c',
    'journal/journal.c',
    'journal/start.c',
    'library/admin.c',
    'library/local.c',
    'library/rpc.c',
    'library/rpc_loop.c',
    'library/rpc_open.c',
    'library/service.c',
    'library/ship_file.c',
    'library/ship_orders.c',
    'library/ships.c',
    'system/assert.c',
    'system/clock.c',
    'system/device.c',
    'system/error_text.c',
    'system/formats.c',
    'system/key_file.c',
    'system/keys.c',
    'system/listen.c',
    'system/log.c',
    'system/memory_limit.c',
    'system/notify.c',
    'system/pages.c',
    'system/pid.c',
    'system/worker.c',
  )
  tls = dependency('gnutls', required: get_option('tls'))
  shim_sources += files(tls.found() ? 'host/tls.c' : 'host/tls_absent.c')
  shim_lib = static_library('octo-shim', shim_sources, include_directories: root,
    c_args: strict + ['-D_GNU_SOURCE'],
    dependencies: [libuv, tls, posixdisk])
  shim = declare_dependency(link_with: shim_lib, dependencies: [quic, server, posixdisk, libuv, tls])
endif
