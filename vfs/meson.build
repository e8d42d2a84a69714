vfs_sources = files(
  'files/calls.c',
  'files/changes.c',
  'files/content.c',
  'files/landing.c',
  'files/names.c',
  'files/paths.c',
  'files/profiles.c',
  'files/sync.c',
  'names.c',
  'peek/peek.c',
  'simdisk.c',
  'simdisk_cache.c',
  'simdisk_check.c',
  'simdisk_crash.c',
  'simdisk_directory.c',
  'simdisk_lies.c',
  'simdisk_misread.c',
  'simdisk_pool.c',
)
vfs_lib = static_library('octo-vfs', vfs_sources, include_directories: root, c_args: simulation_args)
vfs = declare_dependency(link_with: vfs_lib, dependencies: kernel)

# The POSIX disk apart: the simulator has neither threads nor system calls.
posixdisk_sources = []
if host_machine.system() == 'linux'
  threads = dependency('threads')
  posixdisk_sources = files(
    'posixdisk.c',
    'posixdisk_allocate.c',
    'posixdisk_buffers.c',
    'posixdisk_calls.c',
    'posixdisk_directory.c',
    'posixdisk_execute.c',
    'posixdisk_files.c',
    'watch/watch.c',
  )
  posixdisk_lib = static_library('octo-posixdisk', posixdisk_sources, include_directories: root,
    c_args: strict + ['-D_GNU_SOURCE'], dependencies: threads)
  posixdisk = declare_dependency(link_with: posixdisk_lib, dependencies: [vfs, threads])
endif
