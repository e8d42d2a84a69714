# Diagrams and stories. The simulator's archive contains these sources too.
view_scripts = files('page/arrows.js', 'page/clients.js', 'page/clock.js', 'page/detail.js', 'page/disks.js',
  'page/find.js', 'page/frame.js', 'page/hands.js', 'page/history.js', 'page/lanes.js', 'page/legend.js',
  'page/marks.js', 'page/model.js', 'page/page.js', 'page/pen.js', 'page/picture.js', 'page/repeats.js',
  'page/latency.js', 'page/logs.js', 'page/plot.js',
  'page/cited.js', 'page/no_return.js', 'page/run.js', 'page/unpack.js', 'page/view.js', 'page/words.js')
view_sources = files('base64.c', 'clients.c', 'faults.c', 'history.c', 'line.c', 'messages.c', 'model.c', 'packed.c',
  'no_return.c', 'page.c', 'perfetto.c', 'read.c', 'roles.c', 'shiviz.c', 'story.c', 'story_causes.c', 'story_engine.c', 'story_facts.c',
  'operation_words.c', 'story_hits.c', 'story_lead.c', 'story_lead_linked.c', 'story_own_steps.c', 'story_words_faults.c',
  'output.c', 'routine.c', 'story_clues.c', 'story_words_programs.c', 'story_files.c', 'story_programs.c', 'story_roots.c',
  'story_delays.c',
  'story_stacks.c', 'story_steps.c', 'story_verdict.c',
  'story_old_verdict.c', 'story_rounds.c', 'story_words.c', 'story_words_raft.c',
  'story_words_server.c', 'story_words_storage.c', 'tables.c', 'template.c') + log_line_sources + files('../base/fault_kinds.c', '../base/save.c')
view_lib = static_library('octo-view-model', view_sources, include_directories: root,
  dependencies: [lz4, sodium], c_args: strict + ['-D_GNU_SOURCE'])
view = declare_dependency(link_with: view_lib, include_directories: root, dependencies: [lz4, sodium, common])
