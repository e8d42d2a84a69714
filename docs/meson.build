# Pages name each other as in the checkout: docs/, examples/, scenarios/.
foreach folder, files_of_it : {'docs': '*.md', 'docs/programs': '*.md', 'docs/linked': '*.md', 'docs/kernel': '*.md',
                               'docs/internals': '*.md', 'examples': '*.c'}
  install_data(run_command('sh', '-c', 'ls "$1"/' + files_of_it, 'sh', meson.project_source_root() / folder,
    check: true).stdout().strip().split('\n'), install_dir: manual / folder, install_tag: 'doc')
endforeach
install_data('../CHANGELOG.md', install_dir: manual, install_tag: 'doc')
install_subdir('images', install_dir: manual / 'docs', install_tag: 'doc')
install_data('../examples/queue_worker.py', install_dir: manual / 'examples', install_tag: 'doc')
install_data('../examples/names.cpp', '../examples/stock.py', install_dir: manual / 'examples', install_tag: 'doc')
install_subdir('../examples/engines', install_dir: manual / 'examples', install_tag: 'doc')
install_subdir('../examples/programs', install_dir: manual / 'examples', install_tag: 'doc',
  exclude_directories: ['__pycache__', 'etcd-cluster/installed', 'kafka/installed', 'mongodb/installed', 'nats/installed',
    'valkey/installed'])
install_subdir('../examples/first', install_dir: manual / 'examples', install_tag: 'doc')
install_subdir('../examples/watch', install_dir: manual / 'examples', install_tag: 'doc')
install_subdir('../examples/ovsdb', install_dir: manual / 'examples', install_tag: 'doc')
install_subdir('../examples/project', install_dir: manual / 'examples', install_tag: 'doc',
  exclude_directories: ['build', 'findings', 'octo-out'])
install_data(scenario_files, install_dir: manual / 'scenarios', install_tag: 'doc')

scdoc = find_program('scdoc', required: get_option('man'))
if scdoc.found()
  foreach page : ['octoctl.1', 'octod.1', 'octo-check.1', 'octo-farm.1', 'octo-load.1', 'octo-min.1', 'octo-sim.1', 'octo-sweep.1', 'octo-view.1', 'octo-wal.1']
    source = configure_file(input: page + '.scd', output: page + '.scd',
      configuration: {'manual': manual.replace('_', '\\_')})
    custom_target(page, input: source, output: page, command: scdoc,
      feed: true, capture: true, install: true, install_dir: get_option('mandir') / 'man1')
  endforeach
endif
