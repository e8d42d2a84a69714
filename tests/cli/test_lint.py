#!/usr/bin/env python3
"""Shows that the lints in tools/lint/ report planted offences.

usage: test_lint.py [unittest arguments]
"""
import pathlib
import subprocess
import sys
import tempfile
import unittest

LINT = pathlib.Path(__file__).resolve().parent.parent.parent / "tools/lint"
IMPURE = """void *malloc(unsigned long);
static int counter;
static const char *const names[] = {"a", "b"};
const char *next(void) { return names[++counter % 2]; }
void *get(void) { return malloc(8); }
"""


class Lint(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = pathlib.Path(folder.name)

    def lint(self, script, *words):
        done = subprocess.run([sys.executable, LINT / script, *words], cwd=self.path, capture_output=True, text=True)
        self.assertEqual(done.stderr, "")
        return done.returncode, done.stdout.splitlines()[:-1]

    def purity(self, *flags):
        (self.path / "impure.c").write_text(IMPURE)
        subprocess.run(["gcc", "-O2", "-fPIC", *flags, "-c", "impure.c"], cwd=self.path, check=True)
        subprocess.run(["ar", "rc", "impure.a", "impure.o"], cwd=self.path, check=True)
        return self.lint("kernel_purity.py", "impure.a")

    def test_enum_may_grow_at_its_end_without_a_new_soname(self):
        def soname(members, size):
            (self.path / "a.h").write_text(f"enum octo_e {{ {members}, OCTO_COUNT, }};\nextern int octo_a[{size}];\n")
            command = [sys.executable, LINT.parent / "sdk/interface.py", "check", "--update", "--root", ".", "--record",
                       "abi.txt", "a.h"]
            return subprocess.run(command, cwd=self.path, capture_output=True, text=True).stdout[-2]

        for size, members, number in (("9", "A, B, C", "1"), ("9", "A, C, B", "2"), ("OCTO_COUNT", "A, B, C", "2")):
            (self.path / "abi.txt").write_text("soname 1\n")
            self.assertEqual(soname("A, B", size), "1")
            self.assertEqual(soname(members, size), number)

    def test_impurity_is_found_with_and_without_lto(self):
        for flags in ([], ["-flto", "-ffat-lto-objects"]):
            with self.subTest(flags):
                self.assertEqual(self.purity(*flags), (1, ["impure.o: defines counter, data that can change",
                                                           "impure.o: needs malloc, which is not on the allow-list"]))

    def test_the_server_may_call_the_kernel_and_string_functions(self):
        sources = {"kernel": "int step(void) { return 1; }",
                   "server": "#include <stdlib.h>\n#include <string.h>\nint step(void);\n"
                             "void *serve(const char *text) { return malloc(strlen(text) + step()); }"}
        for name, source in sources.items():
            (self.path / f"{name}.c").write_text(source)
            subprocess.run(["gcc", "-c", f"{name}.c"], cwd=self.path, check=True)
            subprocess.run(["ar", "rc", f"{name}.a", f"{name}.o"], cwd=self.path, check=True)
        self.assertEqual(self.lint("kernel_purity.py", "server.a", "--server", "kernel.a"),
                         (1, ["server.o: needs malloc, which is not on the allow-list"]))
        self.assertEqual(len(self.lint("kernel_purity.py", "server.a")[1]), 3)

    def test_an_archive_without_machine_code_does_not_pass(self):
        self.assertEqual(self.purity("-flto", "-fno-fat-lto-objects"), (77, []))

    def test_layers_hold_for_both_forms_of_include(self):
        self.assertEqual(self.lint("headers.py", ".", "gcc"), (1, []), "an empty tree")
        for folder in ("common", "kernel", "server", "vfs", "oracle", "sim", "shim", "tools", "examples", "bench", "fuzz"):
            (self.path / folder).mkdir()
        (self.path / "sim/sim.h").write_text("int simulate(void);\n")
        for name in ('"sim/sim.h"', "<sim/sim.h>"):
            (self.path / "vfs/disk.c").write_text(f"#include {name}\n")
            self.assertEqual(self.lint("headers.py", ".", "gcc"),
                             (1, ["vfs/disk.c: includes sim/sim.h: vfs/ may not use sim/"]))
        (self.path / "kernel/private.h").write_text("int hidden(void);\n")
        (self.path / "vfs/disk.c").write_text('/* See sim/sim.h, sim/gone.h and gone.c. */\n#include "kernel/private.h"\n')
        self.assertEqual(self.lint("headers.py", ".", "gcc"),
                         (1, ["vfs/disk.c: includes kernel/private.h: it is private to kernel/",
                              "vfs/disk.c: a comment names sim/gone.h, which does not exist",
                              "vfs/disk.c: a comment names gone.c, which does not exist"]))

    def test_a_folder_of_the_simulator_uses_no_layer_above_it(self):
        for folder in ("common", "kernel", "server", "vfs", "oracle", "shim", "tools", "examples", "bench", "fuzz",
                       "sim/plan", "sim/world", "sim/faults", "sim/min", "sim/new"):
            (self.path / folder).mkdir(parents=True)
        (self.path / "sim/world/world.h").write_text("int step(void);\n")
        for name in ("plan/read.c", "faults/crash.c", "min/cut.c", "new/thing.c", "sim.h"):
            (self.path / "sim" / name).write_text('#include "sim/world/world.h"\n')
        self.assertEqual(self.lint("headers.py", ".", "gcc"),
                         (1, ["sim/new/thing.c: its folder is in no layer of sim/",
                              "sim/plan/read.c: includes sim/world/world.h: the layer 'world' is above it",
                              "sim/sim.h: includes sim/world/world.h: the layer 'world' is above it"]))

    def test_the_folders_of_programs_depend_on_each_other_in_one_direction(self):
        for folder in ("common", "kernel", "server", "vfs", "oracle", "shim", "tools", "examples", "bench", "fuzz"):
            (self.path / folder).mkdir()
        sources = {
            "verdict/verdict.h": "int judge(void);\n",
            "verdict/judge.c": '#include "sim/programs/faults/faults.h"\n'
                               "int judge(void)\n{\n    serving_begin();\n    run->census->closed = look();\n}\n",
            "faults/faults.h": '#include "sim/programs/verdict/verdict.h"\n',
            "faults/node.c": "void stop(void)\n{\n    node_of(world, 1)->state = run->census->closed == judge();\n"
                             "    run_of(world)->census->served[1]++;\n}\n",
            "kinds/workload/driver.h": "int drive(void);\n",
            "kinds/workload/load.c": '#include "sim/programs/kinds/workload/driver.h"\n',
            "kinds/store.c": '#include "sim/programs/kinds/workload/driver.h"\nvoid end(void)\n{\n'
                             "    node_of(world, 1)->state = 0;\n}\n",
            "phases/phases.c": "int look(void)\n{\n    stop();\n}\nvoid serving_begin(void)\n{\n}\n",
        }
        for name, source in sources.items():
            (self.path / "sim/programs" / name).parent.mkdir(parents=True, exist_ok=True)
            (self.path / "sim/programs" / name).write_text(source)
        self.assertEqual(self.lint("headers.py", ".", "gcc"), (1, ["sim/programs/" + line for line in (
            "faults/node.c: assigns to 'census': that state belongs to verdict/",
            "kinds/store.c: includes sim/programs/kinds/workload/driver.h: it is private to its kind of test",
            "kinds/store.c: assigns to 'nodes': that state belongs to faults/",
            "verdict/judge.c: includes sim/programs/faults/faults.h: the layer 'faults' is above it",
            "verdict/judge.c: uses look: the layer 'phases' is above it")]))

    def test_a_command_makes_runs_only_through_the_layer_below_it(self):
        for folder in ("common", "kernel", "server", "vfs", "oracle", "shim", "tools", "examples", "bench", "fuzz",
                       "sim/run", "sim/min"):
            (self.path / folder).mkdir(parents=True)
        (self.path / "sim/min/min.h").write_text("int shrink(void);\n")
        for name in ("run/run.c", "min/cut.c"):
            (self.path / "sim" / name).write_text('#include "sim/min/min.h"\nvoid *w = octo_world_create_planned(0);\n')
        self.assertEqual(self.lint("headers.py", ".", "gcc"),
                         (1, ["sim/min/cut.c: calls octo_world_create_planned: a command asks sim/run/run.h for a run",
                              "sim/run/run.c: includes sim/min/min.h: the layer 'commands' is above it"]))


if __name__ == "__main__":
    unittest.main()
