# Flags, files of settings, text and JSON. The simulator's archive contains common_sources too, and the server's
# archive json_sources, so that each installed library has one copy.
common_sources = files('command/anchors.c', 'command/command.c', 'command/entries.c', 'command/line.c',
  'output/output.c', 'signals/signals.c', 'command/words.c', 'text/text.c',
  'text_file/text_file.c')
json_sources = files('json/json.c')
common_lib = static_library('octo-common', common_sources, json_sources, 'cluster_id/cluster_id.c',
  include_directories: root,
  dependencies: yaml, c_args: strict + ['-D_GNU_SOURCE'])
common = declare_dependency(link_with: common_lib, include_directories: root, dependencies: yaml)
