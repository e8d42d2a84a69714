#!/usr/bin/env python3
"""Installs Octo into an empty folder and uses it from there, as a program elsewhere does.

usage: test_installed.py BUILD PREFIX MESON LEASE_C COMPILER...

The compiler's words are those for the programs; they bring the sanitizers' flags when Octo was built with them.
"""
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

BUILD, PREFIX, MESON, LEASE, *COMPILER = sys.argv[1:]
ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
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
FARM = """#include <tools/farm/farm.h>
int main(int argc, char **argv) { return octo_farm_main(argc, argv, &octo_machine_kv); }
"""


def run(*words, **options):
    return subprocess.run(list(map(str, words)), capture_output=True, text=True, **options)


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory()
        cls.home = pathlib.Path(cls.folder.name)
        done = run(MESON, "install", "-C", BUILD, "--no-rebuild", "--quiet", "--tags", "devel,doc",
                   "--destdir", cls.home / "root")
        assert done.returncode == 0, done.stdout + done.stderr
        cls.prefix = cls.home / "root" / PREFIX.lstrip("/")
        cls.pkgconfig = next(cls.prefix.rglob("octo-sim.pc")).parent

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

    def flags(self, *words):
        """What pkg-config says; the prefix is where DESTDIR has put it."""
        done = run("pkg-config", f"--define-variable=prefix={self.prefix}", *words,
                   env={**os.environ, "PKG_CONFIG_PATH": str(self.pkgconfig)})
        self.assertEqual(done.returncode, 0, done.stderr)
        return shlex.split(done.stdout)

    def build(self, text, *packages, compiler=tuple(COMPILER), suffix=".c"):
        source = self.home / ("program" + suffix)
        source.write_text(text)
        program = self.home / "program"
        done = run(*compiler, source, "-o", program, *self.flags("--cflags", "--libs", *packages))
        self.assertEqual(done.returncode, 0, done.stderr)
        return program

    def test_machine_becomes_a_simulator(self):
        program = self.build(pathlib.Path(LEASE).read_text(), "octo-sim")
        done = run(program, "--seeds", "1..5", "--ops", "200")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("5 runs", done.stdout)

    def test_host_links(self):
        done = run(self.build(NODE, "octo"))
        self.assertEqual((done.returncode, done.stderr), (2, ""))
        self.assertIn("directory", done.stdout)

    def test_examples_become_programs(self):
        examples = next(self.prefix.rglob("examples/node.c")).parent
        self.assertEqual({path.name for path in examples.iterdir()},
                         {path.name for path in (ROOT / "examples").glob("*.c")}, "all are installed")
        for example in sorted(examples.iterdir()):
            with self.subTest(example=example.name):
                text = example.read_text()
                packages = ["octo-sim"] * ('"sim/' in text) + ["octo"] * ('"shim/' in text)
                program = self.build(text, *packages)
                self.build(text, *reversed(packages))
                if "octo-sim" in packages:
                    words = ["sim"] if '"sim"' in text else []
                    done = run(program, *words, "--seeds", "1..5", "--ops", "200")
                    self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_farm_links(self):
        done = run(self.build(FARM, "octo-farm"), "--seeds", "1..2", "--scenario", "swarm", "--jobs", "1", "--db",
                   self.home / "farm.db")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_what_was_written_for_a_release_compiles(self):
        for source in sorted((ROOT / "tests" / "released").glob("*/*.c")):
            with self.subTest(source=source.parent.name):
                done = run(self.build(source.read_text(), "octo-sim"), "--seeds", "1..100", "--ops", "100", "-q")
                self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)

    def test_pages_that_are_named_are_there(self):
        manual = next(self.prefix.rglob("docs/installing.md")).parent.parent
        texts = [path.read_text() for path in (self.prefix / "include").rglob("*.h")]
        for folder in ("sim", "shim", "tools", "kernel"):  # in messages: what stands in quotes
            for path in (ROOT / folder).rglob("*.c"):
                texts += re.findall(r'"(?:[^"\\\n]|\\.)*"', path.read_text())
        named = {name for text in texts for name in re.findall(r"\b((?:docs|examples|scenarios)/[\w-]+\.\w+)", text)}
        self.assertGreater(len(named), 5)
        self.assertEqual([name for name in sorted(named) if not (manual / name).exists()], [])

    def test_every_header_compiles_alone(self):
        headers = sorted((self.prefix / "include/octo").rglob("*.h"))
        self.assertGreater(len(headers), 20)
        for compiler, language, standard in (("cc", "c", "-std=c11"), ("c++", "c++", "-std=c++11")):
            with self.subTest(language):
                if not shutil.which(compiler):
                    self.skipTest(f"{compiler} is not installed")
                done = run(compiler, "-x", language, standard, "-Wall", "-Wextra", "-Wpedantic", "-Werror",
                           "-fsyntax-only", *self.flags("--cflags", "octo", "octo-sim"), *headers)
                self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_archives_hold_machine_code_only(self):
        """With intermediate code in them, each link of a user's program would optimize all of Octo again."""
        archives = sorted(self.pkgconfig.parent.glob("libocto*.a"))
        self.assertEqual(len(archives), 4)
        for archive in archives:
            done = run("readelf", "--section-headers", "--wide", archive)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            self.assertIn(".text", done.stdout)
            self.assertNotIn(".gnu.lto_", done.stdout)

    @unittest.skipUnless(shutil.which("c++"), "no C++ compiler")
    def test_program_in_cpp(self):
        sanitizers = [word for word in COMPILER if word.startswith("-fsanitize")]
        program = self.build(FROM_CPP, "octo-sim", compiler=("c++", *sanitizers), suffix=".cc")
        self.assertEqual(run(program, "--seed", "1", "--ops", "50", "-q").returncode, 0)
        program = self.build(FARM, "octo-farm", compiler=("c++", *sanitizers), suffix=".cc")
        self.assertEqual(run(program, "--scenario", "basic-3", "--seeds", "1..1", "-q").returncode, 0)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
