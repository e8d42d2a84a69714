# One octo_wal on files in memory, for the fuzzers of its bytes and for tests.
wal_host = files('wal_host.c')

# With -Dfuzzers=enabled (clang) libFuzzer programs; always programs that replay a corpus, as tests.
fuzzers = {
  'answer': files('fuzz_answer.c', 'replay.c', '../tools/load/answer.c'),
  'calls': files('fuzz_calls.c', 'replay.c'),
  'dns': files('fuzz_dns.c', 'replay.c', '../sim/programs/linux/network/dns_message.c'),
  'findings': files('fuzz_findings.c', 'replay.c'),
  'gdb': files('fuzz_gdb.c', 'replay.c', '../sim/programs/gdb/conditions.c', '../sim/programs/gdb/packets.c'),
  'history': files('fuzz_history.c', 'replay.c'),
  'frames': files('fuzz_frames.c', 'replay.c'),
  'logs': files('fuzz_logs.c', 'replay.c') + fatal_line_sources,
  'message': files('fuzz_message.c'),
  'plan': files('fuzz_plan.c', 'replay.c'),
  'resp': files('fuzz_resp.c', 'replay.c'),
  'rpc': files('fuzz_rpc.c', 'replay.c'),
  'scenario': files('fuzz_scenario.c', 'replay.c', 'scenarios.c'),
  'sdk': files('fuzz_sdk.c', 'replay.c', '../sim/programs/logs/sdk_lines.c'),
  'segment': files('fuzz_segment.c', 'replay.c') + wal_host,
  'ship': files('fuzz_ship.c', 'replay.c'),
  'snapshot': files('fuzz_snapshot.c', 'replay.c'),
  'stacks': files('fuzz_stacks.c', 'replay.c') + stack_reader_sources,
  'tests': files('fuzz_tests.c', 'replay.c') + test_reader_sources,
  'trace': files('fuzz_trace.c', 'replay.c'),
  'transport': files('fuzz_transport.c', 'replay.c'),
  'vote': files('fuzz_vote.c', 'replay.c') + wal_host,
}
fuzz_needs = [server, history, view, sim, dependency('jansson'), dependency('expat')]
if shim_sources.length() > 0
  fuzzers += {'settings': files('fuzz_settings.c', 'replay.c', '../tools/octod/settings.c'),
    'backup': files('fuzz_backup.c', 'replay.c')}
  fuzz_needs += [shim, common]
endif
if host_machine.system() == 'linux'
  fuzzers += {'diagnosis': files('fuzz_diagnosis.c', 'replay.c', '../sim/programs/linux/network/diagnosis_filter.c')}
endif
if host_machine.system() == 'linux' and host_machine.cpu_family() == 'x86_64'
  fuzzers += {'bundle': files('fuzz_bundle.c', 'replay.c'), 'code': files('fuzz_code.c', 'replay.c'),
    'layer': files('fuzz_layer.c', 'replay.c')}
  fuzzers += {'compose': files('fuzz_compose.c', 'replay.c', 'scenarios.c')}
endif
quic_network = declare_dependency(dependencies: [quic, cc.find_library('dl', required: false)])
if has_quic
  quic_network = declare_dependency(dependencies: quic_network, link_whole: static_library('quic-network',
    'quic_network.c', dependencies: quic, c_args: '-D_GNU_SOURCE', override_options: ['b_lto=false']))
  fuzzers += {'quic': files('fuzz_quic.c', 'replay.c')}
endif
fuzz_replays = {}
foreach name, sources : fuzzers
  needs = name == 'quic' ? [quic_network] : fuzz_needs
  if name in ['bundle', 'code', 'compose', 'layer']
    needs += programs_engine
  endif
  fuzz_replays += {name: executable('fuzz-@0@-replay'.format(name), sources, dependencies: needs, kwargs: plain,
    c_args: ['-D_GNU_SOURCE', '-DOCTO_FUZZ_REPLAY'])}
  if get_option('fuzzers').enabled()
    executable('fuzz-' + name, sources, dependencies: needs,
      c_args: ['-D_GNU_SOURCE', '-fsanitize=fuzzer'], link_args: ['-fsanitize=fuzzer'])
  endif
endforeach
