# Link-time wrapping for foreign code: docs/linked/reference.md. -u takes both files from their archive wherever that
# stands on the command line.
wrap_link_args = ['-Wl,-u,__wrap_malloc', '-Wl,-u,octo_wrap_real_files']
foreach name : ['malloc', 'calloc', 'free', 'realloc', 'reallocarray', 'aligned_alloc', 'memalign', 'posix_memalign',
    'malloc_usable_size', 'strdup', 'strndup', 'rand', 'random', 'lrand48', 'drand48', 'getrandom', 'getentropy',
    'clock_gettime', 'timespec_get', 'gettimeofday', 'time', 'pthread_create', 'thrd_create',
    'open', 'open64', 'openat', 'openat64', '__open_2', '__open64_2', '__openat_2', '__openat64_2', 'creat',
    'creat64', 'fopen', 'fopen64', 'freopen', 'freopen64', 'mkstemp', 'mkstemp64', 'mkostemp', 'mkostemp64',
    'tmpfile', 'tmpfile64', 'opendir', 'rename', 'renameat', 'unlink', 'unlinkat', 'remove', 'mkdir', 'mkdirat',
    'rmdir', 'link', 'symlink', 'truncate', 'truncate64', 'ftruncate', 'ftruncate64', 'write', 'writev', 'pwrite',
    'pwrite64', 'fsync', 'fdatasync']
  wrap_link_args += '-Wl,--wrap=' + name
endforeach
wrap_lib = static_library('octo-wrap', 'real_files.c', 'wrap.c', include_directories: root,
  c_args: strict + ['-D_GNU_SOURCE'], override_options: ['b_lto=false'], install: true)
wrap = declare_dependency(link_with: wrap_lib, link_args: wrap_link_args, dependencies: [sim, dependency('threads')])

globals_script = files('globals.ld')
install_data(globals_script, install_dir: get_option('libdir') / 'octo', install_tag: 'devel')
# For a custom_target: its input is an archive, and its output an object whose variables each node has a copy of.
globals_command = [cc.cmd_array(), '-fuse-ld=bfd', '-r', '-nostdlib', '-T', globals_script, '-o', '@OUTPUT@',
  '-Wl,--whole-archive', '@INPUT@']
