#!/usr/bin/env python3
"""Installs Octo into an empty folder and uses it from there, as a program elsewhere does.

usage: test_installed.py BUILD PREFIX MESON LEASE_C COMPILER...

The compiler's words are those for the programs; they bring the sanitizers' flags when Octo was built with them.
"""
# Reads: tests/cli/host_machine.c examples/ scenarios/ tools/sdk/ sim/foreign/ meson.build docs/meson.build sim/farm/meson.build
import ctypes
import pathlib
import re
import shlex
import shutil
import sys
import tempfile
import unittest

from harness import ROOT, execute

BUILD, PREFIX, MESON, LEASE, *COMPILER = sys.argv[1:]
SANITIZERS = [word for word in COMPILER if word.startswith("-fsanitize")]
SOVERSION = (ROOT / "tools/sdk/abi.txt").read_text().split()[1]
MEMORY_FAULTS = ("slack", "neighbour", "freed", "reused")  # of heap_machine.c
NODE = """#include <shim/shim.h>
#include <stdio.h>
int main(void)
{
    struct octo_shim_options options;
    char why[OCTO_SHIM_WHY_BYTES];
    octo_shim_defaults(&options);
    if (octo_shim_check(&options, why, sizeof why) == OCTO_ERR_OK)
        return octo_shim_run(&options);
    puts(why);
    return 2;
}
"""
FROM_CPP = """#include <sim/sim.h>
int main(int argc, char **argv) { return octo_sim_main(argc, argv, &octo_machine_kv); }
"""
FARM = """#include <sim/farm/farm.h>
int main(int argc, char **argv) { return octo_farm_main(argc, argv, &octo_machine_kv); }
"""


def trace_hash(done):
    assert done.returncode == 0, done.stdout + done.stderr
    return re.search(r"trace hash +(\w+)", done.stdout)[1]


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory()
        cls.home = pathlib.Path(cls.folder.name)
        execute(MESON, "install", "-C", BUILD, "--no-rebuild", "--quiet", "--tags", "devel,doc,shared", "--destdir",
                cls.home / "root", status=0)
        cls.prefix = cls.home / "root" / PREFIX.lstrip("/")
        cls.pkgconfig = next(cls.prefix.rglob("octo-sim.pc")).parent
        cls.libdir = cls.pkgconfig.parent

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

    def flags(self, *words):
        """What pkg-config says; the prefix is where DESTDIR has put it."""
        done = execute("pkg-config", f"--define-variable=prefix={self.prefix}", *words,
                       variables={"PKG_CONFIG_PATH": str(self.pkgconfig)}, status=0)
        return shlex.split(done.stdout)

    def build(self, text, *packages, compiler=tuple(COMPILER), suffix=".c", libraries=()):
        source = self.home / ("program" + suffix)
        source.write_text(text)
        program = self.home / "program"
        execute(*compiler, source, "-o", program, *self.flags("--cflags", "--libs", *packages), *libraries, status=0)
        return program

    def run_shared(self, *words, **variables):
        return execute(*words, variables={"LD_LIBRARY_PATH": str(self.libdir), **variables})

    def packages(self):
        return sorted(path.stem for path in self.pkgconfig.glob("*.pc") if not path.stem.endswith("-shared"))

    def headers(self):
        return sorted((self.prefix / "include/octo").rglob("*.h"))

    def declared(self):
        """The words of the installed headers, without comments and the tags of types."""
        text = re.sub(r"/\*.*?\*/|\b(?:struct|enum) \w+", " ", "".join(path.read_text() for path in self.headers()), flags=re.S)
        return set(re.findall(r"\bocto_\w+", text))

    def defined(self, *words):
        return set(execute("nm", "--defined-only", "--extern-only", "--format=just-symbols", *words).stdout.split())

    def test_machine_becomes_a_simulator(self):
        program = self.build(pathlib.Path(LEASE).read_text(), "octo-sim")
        done = execute(program, "--seeds", "1..5", "--ops", "200", status=0)
        self.assertIn("5 runs", done.stdout)
        done = execute(program, "farm")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("built without a farm: link octo-farm", done.stderr)
        program = self.build(pathlib.Path(LEASE).read_text(), "octo-farm")
        self.assertEqual(execute(program, "farm", "--scenario", "swarm", "--seeds", "1..1").returncode, 0)

    def test_host_links(self):
        done = execute(self.build(NODE, "octo"))
        self.assertEqual((done.returncode, done.stderr), (2, ""))
        self.assertIn("directory", done.stdout)

    def test_examples_become_programs(self):
        examples = next(self.prefix.rglob("examples/node.c")).parent
        self.assertEqual({path.name for path in examples.glob("*.*")},
                         {path.name for path in (ROOT / "examples").glob("*.*")} - {"meson.build"}, "all are installed")
        for example in sorted(examples.glob("*.c")):
            with self.subTest(example=example.name):
                text = re.sub(r'#include "(\w+\.c)"', lambda name: (examples / name[1]).read_text(), example.read_text())
                packages = ["octo-sim"] * ('"sim/' in text) + ["octo"] * ('"shim/' in text)
                program = self.build(text, *packages)
                self.build(text, *reversed(packages))
                if "octo-sim" in packages:
                    execute(program, "--seeds", "1..5", "--ops", "200", status=0)

    def test_tutorial_engine_fails_until_it_is_fixed(self):
        text = next(self.prefix.rglob("examples/engines/primary-backup.c")).read_text()
        before, after = re.search(r"```diff\n-(.*)\n\+(.*)\n", (ROOT / "docs/linked/tutorial.md").read_text()).groups()
        fixed = text.replace(before, after)
        bolder = fixed.replace(".survives = ", ".survives = OCTO_SURVIVES_REORDERING | OCTO_SURVIVES_DELAY | ")
        for source, status in ((text, 1), (fixed, 0), (bolder, 1)):
            execute(self.build(source, "octo-sim"), "--seeds", "1..1000", status=status)

    def test_libraft_adapter_finds_a_defect(self):
        text = next(self.prefix.rglob("examples/engines/libraft.c")).read_text()
        program = self.build(text, "octo-farm", libraries=["-l:libraft.a"])
        done = execute(program, "--replay", ROOT / "tests/engines/libraft/stale-suffix.plan")
        self.assertIn("broken: durable-ack", done.stdout)

    def test_sqlite_runs_with_the_wrapped_functions(self):
        script, = self.flags("--variable=globals", "octo-wrap")
        execute("cc", "-r", "-nostdlib", "-T", script, "-o", self.home / "sqlite3.o", "-Wl,--whole-archive",
                "-l:libsqlite3.a", status=0)
        source = next(self.prefix.rglob("examples/engines/sqlite.c"))
        program = self.build(source.read_text(), "octo-wrap", libraries=[self.home / "sqlite3.o", "-lm"])
        execute(program, "--scenario", source.parent / "sqlite-power.yaml", "--seeds", "1..3", status=0)

    def test_farm_links(self):
        execute(self.build(FARM, "octo-farm"), "--seeds", "1..2", "--scenario", "swarm", "--jobs", "1", "--db",
                self.home / "farm.db", status=0)

    def test_what_was_written_for_a_release_compiles(self):
        for source in sorted((ROOT / "tests" / "released").glob("*/*.c")):
            with self.subTest(source=source.parent.name):
                done = execute(self.build(source.read_text(), "octo-sim"), "--seeds", "1..100", "--ops", "100", "-q")
                self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)

    def test_every_header_compiles_alone(self):
        headers = self.headers()
        self.assertGreater(len(headers), 20)
        for compiler, language, standard in (("cc", "c", "-std=c11"), ("c++", "c++", "-std=c++11")):
            with self.subTest(language):
                if not shutil.which(compiler):
                    self.skipTest(f"{compiler} is not installed")
                done = execute(compiler, "-x", language, standard, "-Wall", "-Wextra", "-Wpedantic", "-Werror",
                               "-fsyntax-only", *self.flags("--cflags", "octo", "octo-sim"), *headers)
                self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_archives_hold_machine_code_only(self):
        """With intermediate code in them, each link of a user's program would optimize all of Octo again."""
        archives = sorted(self.pkgconfig.parent.glob("libocto*.a"))
        self.assertEqual({path.name for path in archives}, {f"lib{name}.a" for name in self.packages()})
        for archive in archives:
            done = execute("readelf", "--section-headers", "--wide", archive)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            self.assertIn(".text", done.stdout)
            self.assertNotIn(".gnu.lto_", done.stdout)

    @unittest.skipUnless(shutil.which("c++"), "no C++ compiler")
    def test_program_in_cpp(self):
        program = self.build(FROM_CPP, "octo-sim", compiler=("c++", *SANITIZERS), suffix=".cc")
        self.assertEqual(execute(program, "--seed", "1", "--ops", "50", "-q").returncode, 0)
        program = self.build(FARM, "octo-farm", compiler=("c++", *SANITIZERS), suffix=".cc")
        self.assertEqual(execute(program, "--scenario", "basic-3", "--seeds", "1..1", "-q").returncode, 0)

    @unittest.skipUnless(shutil.which("c++"), "no C++ compiler")
    def test_every_header_links_from_cpp(self):
        """A function that is declared outside of extern "C" would be looked for under another name."""
        names = sorted(self.declared() & self.defined(*self.libdir.glob("libocto*.a")))
        self.assertGreater(len(names), 300)
        text = "".join(f'#include "{header}"\n' for header in self.headers())
        text += "const void *volatile sink;\nint main() {\n"
        text += "".join(f"    sink = reinterpret_cast<const void *>(&{name});\n" for name in names) + "}\n"
        execute(self.build(text, *self.packages(), compiler=("c++", *SANITIZERS), suffix=".cc"), status=0)

    @unittest.skipUnless(shutil.which("c++"), "no C++ compiler")
    def test_example_in_cpp(self):
        """LeakSanitizer checks that every container is destroyed."""
        program = self.build((ROOT / "examples/names.cpp").read_text(), "octo-sim", suffix=".cc",
                             compiler=("c++", "-std=c++17", "-Wall", "-Wextra", "-Werror", "-fsanitize=address", *SANITIZERS))
        done = execute(program, "--seeds", "1..8", "--ops", "200", "-q")
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))
        done = execute(program, "--seed", "3", "--ops", "100", "--check-determinism", status=0)
        self.assertIn("state is outside the world", done.stdout)

    # ---- Memory checkers

    def run_stack(self, *command, fault=""):
        return execute(*command, "--seed", "3", "--nodes", "3", "--ops", "100", variables={"HEAP_FAULT": fault})

    def test_address_sanitizer_sees_into_blocks(self):
        source = (ROOT / "tests/cli/heap_machine.c").read_text()
        hashed = trace_hash(self.run_stack(self.build(source, "octo-sim", "octo")))
        program = self.build(source, "octo-sim", "octo", compiler=(*COMPILER, "-fsanitize=address"))
        self.assertEqual(trace_hash(self.run_stack(program)), hashed)
        for fault in MEMORY_FAULTS:
            self.assertRegex(self.run_stack(program, fault=fault).stdout, r"sanitizer error: use-after-poison\) in apply", fault)
        self.assertIn("block_is_not_freed_twice", self.run_stack(program, fault="twice").stdout)
        # Memory that a world or a node has poisoned is used again without a false report.
        for fault, *words in (("heap", "--seeds", "1..6", "--ops", "200", "--faults", "all"),
                              ("", "--seed", "2", "--ops", "100", "--check-determinism"),
                              ("asserts", "min", "--seed", "1", "--ops", "20", "--for", "2")):
            done = execute(program, *words, variables={"HEAP_FAULT": fault}, status=0)
            self.assertNotIn("Sanitizer", done.stderr)

    @unittest.skipIf(SANITIZERS, "a sanitizer cannot run under valgrind")
    @unittest.skipUnless(shutil.which("valgrind"), "valgrind is not installed")
    def test_valgrind_sees_into_blocks(self):
        program = self.build((ROOT / "tests/cli/heap_machine.c").read_text(), "octo-sim", "octo")
        valgrind = ("valgrind", "--quiet", "--error-exitcode=9", "--exit-on-first-error=yes", program)
        done = self.run_stack(*valgrind)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(trace_hash(done), trace_hash(self.run_stack(program)))
        for fault in MEMORY_FAULTS:
            done = self.run_stack(*valgrind, fault=fault)
            self.assertNotEqual(done.returncode, 0, fault)
            self.assertRegex(done.stderr, r"Invalid write of size \d\n.* at .*: (push|pop|scratch_use) ", fault)

    def reads_are_seen(self, program, sources):
        for source, call in sources.items():
            done = self.run_shared(program, "--seeds", "1..5", "--ops", "100", HOST_READS=source, HOST_USE="result")
            self.assertEqual((done.returncode, done.stderr), (1, ""), source)
            self.assertIn(f"({call} in apply)", done.stdout)

    def test_reads_of_the_host_are_seen_however_it_is_linked(self):
        text = "#define _GNU_SOURCE\n" + (ROOT / "tests/cli/host_machine.c").read_text()
        sources = {"year": "time", "pointer": "time", "rand": "rand", "read": "/dev/urandom", "getpid": "getpid"}
        for package, flags in (("octo-sim", "-O2 -D_FORTIFY_SOURCE=3 -fno-plt -Wl,-z,now"),
                               ("octo-sim", "-fsanitize=address"), ("octo-wrap", "-fno-pie -no-pie"),
                               ("octo-sim-shared", "-fno-pie -no-pie")):
            with self.subTest(package=package, flags=flags):
                compiler = ("cc", "-std=gnu2x", *SANITIZERS, *flags.split())
                self.reads_are_seen(self.build(text, package, compiler=compiler), sources)

    def test_reads_of_the_host_are_seen_in_cpp(self):
        if not shutil.which("c++"):
            self.skipTest("c++ is not installed")
        program = self.build((ROOT / "tests/cli/host_machine.c").read_text(), "octo-sim", compiler=("c++", *SANITIZERS),
                             suffix=".cpp")
        self.reads_are_seen(program, {"system_clock": "clock_gettime", "steady_clock": "clock_gettime",
                                      "random_device": "std::random_device", "ifstream": "/dev/urandom"})

    @unittest.skipIf(SANITIZERS, "sanitizers need dynamic linking")
    def test_static_program_says_that_reads_of_the_host_are_not_seen(self):
        program = self.build((ROOT / "examples/counter.c").read_text(), "--static", "octo-farm", libraries=["-static"])
        for words in ("--seed", "1", "--ops", "50"), ("farm", "--scenario", "swarm", "--seeds", "1..1", "--jobs", "1"):
            self.assertEqual(execute(program, *words, status=0).stderr.count("linked with -static"), 1)

    # ---- Shared libraries

    def test_shared_libraries_export_the_public_names(self):
        libraries = sorted(self.libdir.glob("libocto*.so.*"))
        self.assertEqual([path.name for path in libraries],
                         [f"lib{name}.so.{SOVERSION}" for name in ("octo-kernel", "octo-sim", "octo")])
        for library in libraries:
            self.assertIn(f"soname: [{library.name}]", execute("readelf", "--dynamic", library).stdout)
        self.assertIn(f"Package: libocto{SOVERSION}\n", (ROOT / "debian/control").read_text())
        self.assertIn(f"*.so.{SOVERSION}\n", (ROOT / f"debian/libocto{SOVERSION}.install").read_text())
        archives = [self.libdir / f"lib{name}.a" for name in self.packages() if name != "octo-wrap"]  # only for linkers
        self.assertEqual(self.defined("--dynamic", *libraries), self.declared() & self.defined(*archives))

    def test_programs_link_statically_unless_they_ask(self):
        source = (ROOT / "examples/lease.c").read_text()
        program = self.build(source, "octo-sim", "octo")
        self.assertNotIn("libocto", execute("readelf", "--dynamic", program).stdout)
        hashed = trace_hash(execute(program, "--seed", "2", "--ops", "100"))
        program = self.build(source, "octo-sim-shared", "octo-shared")
        self.assertIn(f"[libocto-sim.so.{SOVERSION}]", execute("readelf", "--dynamic", program).stdout)
        self.assertEqual(trace_hash(self.run_shared(program, "--seed", "2", "--ops", "100")), hashed)
        self.assertIn("two clients hold one lock", self.run_shared(program, "--seeds", "1..10", LEASE_BUG="1").stdout)
        self.assertIn("directory", self.run_shared(self.build(NODE, "octo-shared")).stdout)
        done = self.run_shared(self.build(FARM, "octo-sim-shared"), "--scenario", "basic-3", "--seeds", "1..1", "-q")
        self.assertEqual(done.returncode, 0, done.stderr)

    @unittest.skipIf(SANITIZERS, "a sanitizer must be loaded before Python")
    def test_example_in_python(self):
        example = next(self.prefix.rglob("examples/stock.py"))
        done = self.run_shared(sys.executable, example, "--seeds", "1..6", "--nodes", "3", "--ops", "100")
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        self.assertIn("6 runs", done.stdout)
        done = self.run_shared(sys.executable, example, "--seed", "1", "--ops", "50", "--check-determinism")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        done = self.run_shared(sys.executable, example, "--seeds", "1..20", "--nodes", "3", "--ops", "300", STOCK_BUG="1")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("does not come back from its own snapshot", done.stdout)

        text = example.read_text()
        dated = self.home / "dated.py"
        dated.write_text(text.replace("stock[item] = count", "stock[item] = count + __import__('time').gmtime().tm_year"))
        done = self.run_shared(sys.executable, dated, "--seeds", "1..3", "--nodes", "3", "--ops", "50")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stdout, "has read the host.*time in apply")

        # Its structs are those of the header.
        structs = {"c": ctypes}
        exec(text[text.index("class Context"):text.index("CONTEXT, BUFFER")], structs)
        facts = [f"sizeof(struct octo_machine) == {ctypes.sizeof(structs['Machine'])}"]
        for name, tag in ("Context", "octo_machine_context"), ("Buffer", "octo_buffer"), ("Machine", "octo_machine"):
            facts += [f"offsetof(struct {tag}, {member}) == {getattr(structs[name], member).offset}"
                      for member, _ in structs[name]._fields_]
        self.build(FROM_CPP + "".join(f'_Static_assert({fact}, "update stock.py");\n' for fact in facts), "octo-sim")

    def test_changed_layout_raises_the_soname(self):
        include, record = self.home / "changed", self.home / "abi.txt"
        shutil.copytree(self.prefix / "include/octo", include)
        record.write_text("soname 7\n")

        def check(*words):
            return execute(sys.executable, ROOT / "tools/sdk/interface.py", "check", "--root", include, "--record",
                           record, *words, include / "sim/sim.h")

        def edit(header, old, new):
            text = (include / header).read_text()
            self.assertIn(old, text)
            (include / header).write_text(text.replace(old, new))

        self.assertIn(".so.7\n", check("--update").stdout)
        edit("kernel/machine.h", "/* digest returns", "/* digest gives")
        self.assertEqual(check().returncode, 0)
        edit("kernel/machine.h", "OCTO_C_END", "void octo_new(void);\nOCTO_C_END")
        self.assertEqual(check().returncode, 1)
        self.assertEqual(check("--update").stdout, "new: octo_new\nthe soname ends in .so.7\n")
        edit("kernel/machine.h", "enum octo_err failure;", "enum octo_err failure; int later;")
        self.assertEqual(check("--update").stdout, "new: struct octo_machine_context\nthe soname ends in .so.7\n")
        for number, (name, *change) in enumerate((
                ("struct octo_machine_context", "kernel/machine.h", "uint64_t keys;", "uint64_t keys; int among;"),
                ("struct octo_buffer", "kernel/machine.h", "uint32_t capacity;", "uint64_t capacity;"),
                ("struct octo_allocator", "kernel/memory.h", "CLASSES 24u", "CLASSES 25u"),
                ("enum octo_kv_op", "kernel/machine.h", "OCTO_KV_SET = 1", "OCTO_KV_SET = 9"),
                ("octo_new", "kernel/machine.h", "octo_new(void)", "octo_new(int)")), 8):
            edit(*change)
            self.assertEqual(check().returncode, 1)
            self.assertEqual(check("--update").stdout, f"changed or removed: {name}\nthe soname ends in .so.{number}\n")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
