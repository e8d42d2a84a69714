# Link-time wrapping for foreign code: docs/engine-libraries.md. -u takes wrap.c from its archive wherever that stands
# on the command line.
wrap_link_args = ['-Wl,-u,__wrap_malloc']
foreach name : ['malloc', 'calloc', 'free', 'realloc', 'reallocarray', 'aligned_alloc', 'memalign', 'posix_memalign',
    'malloc_usable_size', 'strdup', 'strndup', 'rand', 'random', 'lrand48', 'drand48', 'getrandom', 'getentropy',
    'clock_gettime', 'timespec_get', 'gettimeofday', 'time', 'pthread_create', 'thrd_create']
  wrap_link_args += '-Wl,--wrap=' + name
endforeach
wrap_lib = static_library('octo-wrap', 'wrap.c', include_directories: root, c_args: strict + ['-D_GNU_SOURCE'],
  override_options: ['b_lto=false'], install: true)
wrap = declare_dependency(link_with: wrap_lib, link_args: wrap_link_args, dependencies: [sim, dependency('threads')])

globals_script = files('globals.ld')
install_data(globals_script, install_dir: get_option('libdir') / 'octo', install_tag: 'devel')
# For a custom_target: its input is an archive, and its output an object whose variables each node has a copy of.
globals_command = [cc.cmd_array(), '-fuse-ld=bfd', '-r', '-nostdlib', '-T', globals_script, '-o', '@OUTPUT@',
  '-Wl,--whole-archive', '@INPUT@']
