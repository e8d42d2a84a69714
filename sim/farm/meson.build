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
  'database/baseline.c',
  'database/cases.c',
  'database/code_coverage.c',
  'database/counts.c',
  'database/failures.c',
  'database/inputs.c',
  'database/listings.c',
  'database/known.c',
  'farm.c',
  'report/formats.c',
  'report/html.c',
  'report/junit.c',
  'report/markdown.c',
  'database/merge.c',
  'report/ndjson.c',
  'database/coverage_gaps.c',
  'report/page_coverage.c',
  'report/page_plots.c',
  'report/page_style.c',
  'report/page_tables.c',
  'database/assertions.c',
  'database/observations.c',
  'database/variation.c',
  'database/pairs.c',
  'report/pairs.c',
  'run/defects.c',
  'run/lists.c',
  'run/regressions.c',
  'run/tasks.c',
  'database/progress.c',
  'report/programs.c',
  'report/report.c',
  'report/sarif.c',
  'database/rows.c',
  'run/schedule.c',
  'database/schema.c',
  'database/signatures.c',
  'database/store.c',
  'database/summary.c',
  'database/requirements.c',
  include_directories: root,
  dependencies: [sim, sqlite, xxhash], c_args: strict + ['-D_GNU_SOURCE'])
# This takes farm.c from the archive, whose constructor adds the subcommand `farm` to a simulator.
farm_link_args = ['-Wl,-u,octo_farm_use']
farm = declare_dependency(link_with: farm_lib, link_args: farm_link_args,
  dependencies: [sim, sqlite, xxhash, cc.find_library('m', required: false)])
meson.override_dependency('octo-farm', farm)
