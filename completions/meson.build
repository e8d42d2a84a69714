# generate.py asks each program for its table of flags. A cross build cannot run its own programs, so it asks those of
# the same version on the PATH, and installs no completions for a program that is not there.
completed = {'octo-check': octo_check, 'octo-farm': octo_farm, 'octo-min': octo_min, 'octo-sim': octo_sim,
  'octo-sweep': octo_sweep, 'octo-view': octo_view, 'octo-wal': octo_wal}
if shim_sources.length() > 0
  completed += {'octo-load': octo_load, 'octoctl': octoctl, 'octod': octod}
endif
data = get_option('datadir')
completions = []
foreach name, built : completed
  asked = meson.is_cross_build() ? find_program(name, native: true, required: false, version: meson.project_version()) : built
  if asked.found()
    completions += custom_target(name + '-completions', input: 'generate.py', output: [name, '_' + name, name + '.fish'],
      command: [python, '@INPUT@', asked, '@OUTDIR@'], install: true,
      install_dir: [data / 'bash-completion/completions', data / 'zsh/site-functions', data / 'fish/vendor_completions.d'])
  endif
endforeach
