project('octo', 'c',
  version: '0.9.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  # c2x is C23, by the name that Meson 1.0 knows. The installed headers stay within C11 and C++11.
  default_options: ['c_std=c2x', 'warning_level=2', 'buildtype=debugoptimized', 'b_ndebug=false'])

cc = meson.get_compiler('c')
if not cc.version().version_compare({'gcc': '>=16', 'clang': '>=22'}.get(cc.get_id(), '>=0'))
  error('Octo needs GCC 16 or Clang 22, but the compiler is @0@ @1@; set CC to another'.format(cc.get_id(), cc.version()))
endif
add_project_arguments(cc.get_supported_arguments([
  '-Wpedantic', '-Wshadow', '-Wvla', '-Wswitch-enum', '-Wmissing-prototypes', '-Wundef',
  '-fno-sanitize-recover=all']), language: 'c')
strict = cc.get_supported_arguments(['-Wconversion'])
if cc.get_id() == 'gcc' and '-static' not in get_option('c_link_args') # tools/release takes only programs
  strict += '-ffat-lto-objects' # the archives can be read without the compiler's plugin
endif
# Tests and examples link the archives' plain code: optimization over all files takes ten seconds for each.
plain = {'override_options': ['b_lto=false'], 'link_args': cc.get_id() == 'gcc' ? ['-fno-lto'] : []}
# For the programs that -Dlto_all=false leaves out. It has an effect with gcc only, whose archives also hold plain code.
lto_all = get_option('lto_all') or cc.get_id() != 'gcc'
optional_lto = lto_all ? {} : plain
if cc.get_id() == 'gcc' and get_option('b_lto') and cc.get_linker_id() == 'ld.lld'
  warning('ld.lld links what gcc compiled without optimizing over all files: configure with CC_LD=bfd')
endif
root = include_directories('.')
# It defines OCTO_VERSION. As a flag of the compiler, a new version would change every object file's command.
configure_file(output: 'octo_version.h', configuration: {'OCTO_VERSION': '"@0@"'.format(meson.project_version())})
python = find_program('python3', version: '>=3.15')
xxhash = dependency('libxxhash')
lz4 = dependency('liblz4')
sodium = dependency('libsodium')
yaml = dependency('yaml-0.1')
# It demangles Rust's symbols. It is only an archive, and has no file for pkg-config.
iberty = cc.find_library('iberty', has_headers: 'libiberty/demangle.h')
manual = get_option('prefix') / get_option('datadir') / 'doc/octo' # messages name its pages

# The layers, in order: each may use only those above it.
# For all that a simulated event runs through. Packing pairs of words into vectors costs more instructions here than
# it saves; and what the C library copies and compares is short, so that the jump on the way to it counts.
simulation_args = strict + cc.get_supported_arguments('-fno-semantic-interposition', '-fno-plt')
if cc.get_id() == 'gcc'
  simulation_args += '-fno-tree-slp-vectorize'
  # `rep movs` and `rep stos` start slowly.
  simulation_args += cc.get_supported_arguments('-mstringop-strategy=libcall')
endif

subdir('common')
subdir('kernel')
subdir('server')
subdir('vfs')
subdir('oracle')
subdir('sim')
subdir('shim')

meson.override_dependency('octo-kernel', kernel)
meson.override_dependency('octo-sim', sim)
meson.override_dependency('octo-quic', quic)
if shim_sources.length() > 0
  meson.override_dependency('octo', shim)
endif

# A project that has Octo as a subproject wants these libraries and nothing else.
if not meson.is_subproject()
  subdir('tools')
  subdir('tools/sdk')
  subdir('examples')
  subdir('docs')
  subdir('completions')
  programs = [octo_sim, octo_min, octo_view, octo_check, octo_wal, octo_sweep, octo_farm, counter]
  if shim_sources.length() > 0
    programs += [octod, octoctl, octo_load, node, bank, log_example, lease_example]
  endif
  alias_target('programs', programs) # for tools/build: without tests, which are most of it
  if get_option('tests')
    subdir('bench')
    subdir('fuzz')
    subdir('tests')
  endif
endif

meson.add_devenv({'ASAN_OPTIONS': 'abort_on_error=1', 'UBSAN_OPTIONS': 'halt_on_error=1'})
