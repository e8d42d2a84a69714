# What a node's C library is replaced by. No sanitizer goes into it: it comes before theirs.
faulty = shared_library('faulty', 'faulty.c', c_args: strict + ['-D_GNU_SOURCE'],
  dependencies: cc.find_library('dl', required: false),
  override_options: ['b_sanitize=none', 'b_lto=false', 'b_coverage=false'])

# Less than a minute in all, three at a time: mostly they wait. `tools/check --long` goes on for
# half an hour. The longest comes first.
cluster_needs = [octod, octoctl, octo_load, octo_check, faulty]
foreach name, args : {
  'cluster-faults': [files('suite.py'), meson.project_build_root(), '--seconds', '20'],
  'cluster-by-name': [files('test_by_name.py'), meson.project_build_root()],
  'cluster-members': [files('test_members.py'), meson.project_build_root()],
  'cluster-directories': [files('test_directories.py'), meson.project_build_root()],
  'cluster-clones': [files('test_clones.py'), meson.project_build_root(), 'Clones'],
  'cluster-moves': [files('test_moves.py'), meson.project_build_root(), 'TcpMoves'],
  'cluster-ready': [files('test_ready.py'), meson.project_build_root()],
  'cluster-links': [files('test_links.py'), meson.project_build_root()],
  'cluster-restarts': [files('test_restarts.py'), meson.project_build_root()],
  'cluster-transfer': [files('test_transfer.py'), meson.project_build_root()],
  'cluster-large-state': [files('test_large_state.py'), meson.project_build_root()],
  'cluster-leaks': [files('leaks.py'), meson.project_build_root()],
}
  test(name, python, args: [runner, args], suite: ['cluster', 'timed'] + (name == 'cluster-faults' ? ['gate'] : []),
    depends: cluster_needs, priority: name == 'cluster-by-name' ? 1 : 0, kwargs: usual)
endforeach
test('octod-disk', python, args: [runner, files('test_disk.py'), meson.project_build_root()], suite: ['cli', 'timed'],
  depends: [octod, octoctl, faulty], priority: 1, kwargs: usual)
foreach name, args : has_quic ? {
  'cluster-quic': [files('test_quic.py'), meson.project_build_root()],
  'cluster-quic-clones': [files('test_clones.py'), meson.project_build_root(), 'QuicClones'],
  'cluster-quic-moves': [files('test_moves.py'), meson.project_build_root(), 'QuicMoves'],
  'cluster-quic-faults': [files('suite.py'), meson.project_build_root(), '--seconds', '10', '--transport', 'quic'],
} : {}
  test(name, python, args: [runner, args], suite: ['cluster', 'timed'], depends: cluster_needs, kwargs: usual)
endforeach
