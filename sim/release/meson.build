# The kernel of the first release, for clusters that are being upgraded. It is frozen: no warning could be heeded.
first_archive = files('1b6dbea-kernel.tar.xz')
first_unpack = [python, files('unpack.py'), first_archive, 'first']
first_sources = custom_target('first-release', command: first_unpack + ['@OUTDIR@'],
  output: run_command(first_unpack, check: true).stdout().split())
first_objects = static_library('octo-first', first_sources, include_directories: root, c_args: '-w',
  override_options: ['b_lto=false', 'optimization=1'],
  dependencies: [xxhash.partial_dependency(compile_args: true, includes: true),
    lz4.partial_dependency(compile_args: true, includes: true)]).extract_all_objects(recursive: false)
