# What is installed for other programs (docs/installing.md): the public headers with what they include, and for
# each package an archive and how to link it.
fs = import('fs')
pkgconfig = import('pkgconfig')
public_headers = [
  'kernel/adopt.h', 'kernel/base.h', 'kernel/config.h', 'kernel/event.h', 'kernel/format.h', 'kernel/kernel.h',
  'kernel/kv_calls.h', 'kernel/limits.h', 'kernel/machine.h', 'kernel/members.h', 'kernel/memory.h', 'kernel/node.h',
  'kernel/trace.h', 'kernel/rpc/rpc.h', 'kernel/ship/ship.h', 'kernel/transport.h', 'kernel/wire/messages.h', 'kernel/wire/wire.h',
  'server/backup/metadata.h', 'server/options.h', 'server/outcome.h', 'server/quic/quic.h',
  'server/transport/transport.h',
  'oracle/oracle.h', 'sim/decision.h', 'sim/machine_tests.h', 'sim/plan.h', 'sim/rpc_tests.h', 'sim/scenario.h', 'sim/sim.h',
  'sim/files.h', 'vfs/files/requests.h',
  'sim/service_main.h',
  'sim/engine.h', 'sim/engine_checks.h', 'sim/engine_raft.h',
  'sim/farm/farm.h', 'vfs/vfs.h',
]
sdk = {
  'octo-kernel': [[kernel_lib, server_lib, vfs_lib], ['liblz4', 'libsodium'],
    'a replicated node as pure step functions, for a host of your own'],
  'octo-quic': [[quic_lib], ['octo-kernel'] + quic_packages, 'the QUIC transport between nodes'],
  'octo-sim': [[sim_lib, oracle_lib], ['octo-kernel', 'yaml-0.1'],
    'a deterministic simulator of whole clusters, with a main for any machine'],
  'octo-farm': [[farm_lib], ['octo-sim', 'sqlite3', 'libxxhash'],
    'many runs on every core, for the simulator of any machine'],
}
if shim_sources.length() > 0
  public_headers += ['shim/fate.h', 'shim/journal/journal.h', 'shim/local.h', 'shim/node.h', 'shim/rpc.h',
    'shim/service.h', 'shim/ship.h', 'shim/shim.h', 'shim/transport/transport.h']
  sdk += {'octo': [[shim_lib, posixdisk_lib],
    ['octo-quic', 'octo-kernel', 'libuv', 'libsodium'] + (tls.found() ? ['gnutls'] : []), 'a replicated node on real disks and sockets']}
endif

foreach header : public_headers
  install_headers('../..' / header, subdir: 'octo' / fs.parent(header))
endforeach
sdk_archives = []
foreach name, parts : sdk
  sdk_archives += static_library(name, link_whole: parts[0], install: true)
  # Words, not the archive: that would require what the code includes and nobody links.
  pkgconfig.generate(name: name, description: parts[2], requires: parts[1], subdirs: 'octo',
    libraries: ['-L${libdir}', '-l' + name, '-pthread', '-lm'] +
      {'octo-sim': ['-liberty'], 'octo-farm': farm_link_args}.get(name, []))
endforeach
pkgconfig.generate(name: 'octo-wrap', requires: 'octo-sim', libraries: ['-L${libdir}', '-locto-wrap', wrap_link_args],
  description: 'sends malloc, rand and the clocks of statically linked code to the simulated node',
  variables: {'globals': '${libdir}/octo/globals.ld'})
if get_option('b_lto')
  meson.add_install_script(python, files('remove_lto.py'), get_option('libdir'), sdk_archives, '--', cc.cmd_array(),
    install_tag: 'devel')
endif

# A shared library is linked from the objects of the archives. It exports only what the public headers declare, so it
# must contain all the code that it needs. Name: its packages, and what they link.
sdk_shared = {
  'octo-kernel': [['octo-kernel'], [server, vfs]],
  'octo-sim': [['octo-kernel', 'octo-quic', 'octo-sim', 'octo-farm'], [farm, quic]],
}
if shim_sources.length() > 0
  sdk_shared += {'octo': [['octo-kernel', 'octo-quic', 'octo'], [shim]]}
endif
public_header_files = []
foreach header : public_headers
  public_header_files += files('../..' / header)
endforeach
soversion = fs.read('abi.txt').split()[1]
exports = custom_target('exports', input: public_header_files, output: 'exports.map',
  command: [python, files('interface.py'), 'exports', '@OUTPUT@', '@INPUT@'])
sdk_libraries = []
foreach name, parts : get_option('b_staticpic') ? sdk_shared : {}
  archives = []
  foreach package : parts[0]
    archives += sdk[package][0]
  endforeach
  # There is no libNAME.so, because -lNAME would then stop choosing the archive. The host of a bare kernel defines
  # octo_assert_failed. With gcc, link-time optimization is left out: it would take as long again as for octo-sim.
  sdk_libraries += shared_library(name, link_whole: archives, dependencies: parts[1], name_suffix: 'so.' + soversion,
    link_args: ['-Wl,--version-script=' + exports.full_path(), '-Wl,-Bsymbolic-functions'] + plain['link_args'] +
      (name == 'octo-sim' ? ['-Wl,-z,nodelete'] : []), # other objects call into it: sim/foreign/imports.h
    override_options: (cc.get_id() == 'gcc' ? ['b_lto=false'] : []) + (name == 'octo-kernel' ? ['b_lundef=false'] : []),
    link_depends: exports, install: true, install_tag: 'shared')
  install_symlink('lib@0@-shared.so'.format(name), pointing_to: 'lib@0@.so.@1@'.format(name, soversion),
    install_dir: get_option('libdir'), install_tag: 'shared')
  pkgconfig.generate(name: name + '-shared', description: sdk[name][2] + ' (shared library)', subdirs: 'octo',
    libraries: ['-L${libdir}', '-l@0@-shared'.format(name)])
endforeach
