if not cc.has_function('sigabbrev_np', prefix: '#define _GNU_SOURCE\n#include <string.h>')
  assert(meson.is_subproject(), 'octo-farm needs glibc 2.32 or later: there is no sigabbrev_np')
  subdir_done()
endif
# A project that has Octo as a subproject needs SQLite only if it wants the farm.
sqlite = dependency('sqlite3', version: '>=3.37', required: not meson.is_subproject())
if not sqlite.found()
  subdir_done()
endif
farm_lib = static_library('octo-farm',
  'arguments.c',
  'baseline.c',
  'cases.c',
  'counts.c',
  'farm.c',
  'forms.c',
  'host.c',
  'html.c',
  'junit.c',
  'markdown.c',
  'markup.c',
  'merge.c',
  'ndjson.c',
  'never.c',
  'page_coverage.c',
  'page_plots.c',
  'page_style.c',
  'page_tables.c',
  'pairs.c',
  'pairs_report.c',
  'pictures.c',
  'plans.c',
  'pool.c',
  'progress.c',
  'report.c',
  'rows.c',
  'schedule.c',
  'signatures.c',
  'store.c',
  'summary.c',
  'sums.c',
  include_directories: root,
  dependencies: [sim, sqlite, xxhash], c_args: strict + ['-D_GNU_SOURCE'])
# This takes farm.c from the archive, whose constructor adds the subcommand `farm` to a simulator.
farm_link_args = ['-Wl,-u,octo_farm_use']
farm = declare_dependency(link_with: farm_lib, link_args: farm_link_args,
  dependencies: [sim, sqlite, xxhash, cc.find_library('m', required: false)])
meson.override_dependency('octo-farm', farm)
