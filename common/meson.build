# Flags, files of settings and JSON. The simulator's archive contains these sources too.
common_sources = files('command/command.c', 'command/entries.c', 'command/line.c', 'command/words.c', 'json/json.c',
  'text/text.c')
common_lib = static_library('octo-common', common_sources, include_directories: root,
  dependencies: yaml, c_args: strict + ['-D_GNU_SOURCE', '-DOCTO_VERSION="@0@"'.format(meson.project_version())])
common = declare_dependency(link_with: common_lib, include_directories: root, dependencies: yaml)
