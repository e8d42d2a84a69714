# Recorded histories of clients, read and written (docs/histories.md).
history_sources = files(
  'appends.c',
  'citations.c',
  'conflict.c',
  'edn.c',
  'edn_number.c',
  'edn_value.c',
  'events.c',
  'explain.c',
  'finding.c',
  'history.c',
  'jepsen_edn.c',
  'jepsen_log.c',
  'octo.c',
  'judge.c',
  'lines.c',
  'lost_append.c',
  'models.c',
  'op_values.c',
  'ops.c',
  'order.c', 'settings.c',
  'table.c',
  'text.c',
  'write.c',
)
history_lib = static_library('octo-history', history_sources, include_directories: root,
  dependencies: [oracle, view, common], c_args: strict + ['-D_GNU_SOURCE'])
history = declare_dependency(link_with: history_lib, dependencies: [oracle, view, common])
