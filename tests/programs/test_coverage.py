"""--coverage. The class Long needs Go, Rust and Java."""
import contextlib
import json
import re
import shutil
import sqlite3
import subprocess
import unittest

from scenario import BUILD, HERE, TOOLS, Case, execute

SOURCES = HERE / "covered"
RACES = BUILD / "tests/thread-races"
LOOPS = BUILD / "tests/thread-loops"
SEARCH = ("--scenario", "test.yaml", "--seeds")
VARIED = "vary:\n  WAY: [append, rotate]\n"


class Coverage(Case):
    def command(self, *words):
        self.needs(words[0])
        done = execute(*words, cwd=self.folder)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def runs(self, node="exec $OCTO_FILES/journal", **keys):
        self.scenario(**{"node": node, "check": "true", "time": "200ms", "recovery": "1s", **keys})

    def journal(self, *flags, compiler="gcc", **keys):
        self.command(compiler, *flags, "-shared", "-fPIC", "-o", "libjournal.so", SOURCES / "library.c")
        self.command(compiler, *flags, "-o", "journal", SOURCES / "journal.c", "-L.", "-ljournal", "-Wl,-rpath,$ORIGIN")
        self.runs(**keys)

    def search(self, *words, seeds="1..2", status=0, tool="octo-sim"):
        return self.tool(tool, *SEARCH, seeds, "--coverage", "all.info", *words, status=status).stdout

    def lcov(self, name="all.info"):
        return (self.folder / name).read_text()

    def assert_functions(self, reached, missed):
        for count, names in enumerate((missed, reached)):
            for name in names:
                self.assertEqual(re.findall(rf"(?m)^FNDA:(\d),.*{name}", self.lcov()), [str(count)], name)

    def assert_lines(self, name):
        record = self.lcov().split(f"SF:{SOURCES / name}\n")[1].split("end_of_record")[0]
        counts = dict(re.findall(r"(?m)^DA:(\d+),(\d)", record))
        wanted = {str(number): str(int(mark[1] == "reached"))
                  for number, line in enumerate((SOURCES / name).read_text().splitlines(), 1)
                  if (mark := re.search(r"/[/*] (reached|missed)", line))}
        self.assertEqual(set(wanted.values()), {"0", "1"})
        self.assertEqual({number: counts.get(number) for number in wanted}, wanted)

    def assert_unchanged(self, seeds="1..2", keys=("verdict", "hash", "memory_hash"), **how):
        """Returns the runs, and the summary of coverage."""
        plain, covered = ([json.loads(line) for line in self.tool(
            "octo-sim", *SEARCH, seeds, "--keep-going", "--json", "--memory-hash", *flags, **how).stdout.splitlines()]
            for flags in ([], ["--coverage", "all.info"]))
        self.assertEqual(*([[run[key] for key in keys] for run in runs[:-1]] for runs in (plain, covered)))
        self.assertGreater(covered[-1]["coverage"]["functions_reached"], 0)
        return covered[:-1], covered[-1]["coverage"]


class Short(Coverage):
    def test_functions_and_lines_of_a_program_its_library_and_a_killed_child(self):
        for compiler, level in ("gcc", "-O0"), ("g++", "-O2"):
            with self.subTest(compiler):
                self.journal("-g", level, compiler=compiler)
                _, summary = self.assert_unchanged()
                self.assert_functions(["main", "journal_append", "journal_abandon", "library_used"],
                                      ["repair_all", "journal_rotate", "library_unused"])
                self.assert_lines("journal.c")
                self.assert_lines("library.c")
                self.assertEqual([part["largest"] for part in summary["unreached"]], ["repair_all", "library_unused"])
        page = self.command("genhtml", "-o", "html", "all.info")
        self.assertIn("(4 of 7 functions)", page)
        self.assertIn(f"({summary['lines_reached']} of {summary['lines']} lines)", page)
        self.assertIn(": 1 of 2 functions", self.search("--coverage-only", "*/library.c"))

    def test_without_debug_information_symbols_or_a_fixed_file(self):
        self.journal(node="cp $OCTO_FILES/*journal* . && exec ./journal")
        report = self.search()
        self.assertIn("lines need debug information", report)
        self.assertRegex(report, r"1 of +1  repair\* in journal: repair_all")
        self.assert_functions(["journal_append"], ["repair_all"])
        self.assertIn("functions)", self.command("genhtml", "--ignore-errors", "source", "-o", "html", "all.info"))
        places = {name: f"{int(address, 16):#x}$" for address, name in re.findall(r"(\w+) t (\w+)", self.command("nm", "journal"))}
        self.command("strip", "journal")
        self.search("--coverage-only", "*/journal")
        self.assert_functions([places["journal_append"]], [places["repair_all"]])

    def test_a_timed_search_names_the_code_that_it_has_not_reached(self):
        def gaps(*words):
            done = self.tool("octo-sim", *SEARCH, "1..2", "--findings", "list", "--json", *words, status=0)
            return "\n".join(json.loads(done.stdout)["not_tested"])
        self.journal("-g")
        self.assertRegex(gaps("--for", "1h"), r"code that no measured run has reached, most of it in \S*journal.c \(2 of 5 functions\)")
        self.assertNotIn("code that no measured run has reached", gaps())

    def test_a_generated_file_is_not_among_the_users_parts(self):
        shutil.copy(SOURCES / "journal.c", self.folder)
        (self.folder / "library.c").write_text("// Code generated by a tool. DO NOT EDIT.\n" + (SOURCES / "library.c").read_text())
        self.command("gcc", "-g", "-o", "journal", "journal.c", "library.c")
        self.runs()
        self.assertRegex(self.search(seeds="1..1"), r"(?s)/journal\.c: .*in dependencies and generated code.*/library\.c: ")

    def test_a_static_program_keeps_its_patches_and_its_own_illegal_instruction(self):
        self.command("gcc", "-g", "-static", "-o", "journal", SOURCES / "journal.c", SOURCES / "library.c")
        self.runs("WAY=illegal exec $OCTO_FILES/journal")
        runs, summary = self.assert_unchanged("1..1", env={"OCTO_CPUID": "patch"})
        self.assertIn("SIGILL", runs[0]["why"])
        self.assertEqual([part["part"] for part in summary["unreached"]], [f"{SOURCES}/journal.c", f"{SOURCES}/library.c"])
        self.assertRegex(summary["unreached_elsewhere"][0]["part"], r"\* in journal")  # the C library

    def test_preemptions_spins_and_hot_counters_are_unchanged(self):
        self.command("gcc", "-g", "-O1", "-D_GNU_SOURCE", "-pthread", "-o", "races", HERE / "threads/races.c")
        self.runs(f"sleep 0.1; $OCTO_FILES/races split-update; {LOOPS} spinning; {LOOPS} stamping; exec sleep 99", ready="true")
        self.assert_unchanged("1..3", env={"OCTO_PROBE_MICROSECONDS": "300"})

    def test_a_program_may_copy_its_code(self):
        self.runs(f"{RACES} copied-code && exec sleep 99")
        runs, _ = self.assert_unchanged(keys=("verdict", "hash"))
        self.assertEqual({run["verdict"] for run in runs}, {"ok"})

    def test_ranges_farms_and_merged_shards_agree_on_the_last_new_seed(self):
        self.journal("-g", more=VARIED)
        for group in self.seeds_until("a rotation after a seed without one"):
            last = 16 * group + 1  # The seeds of a start group have the same values.
            if [self.run_seed(seed=seed)["vary"]["WAY"] for seed in (last - 1, last)] == ["append", "rotate"]:
                break
        self.assertIn(f"may still grow: seed {last} ", self.search(seeds=f"{last - 1}..{last}"))
        seeds = f"{last - 1}..{last + 4}"
        report = re.search(r"(?s)coverage of 6 runs.*followed\n", self.search(seeds=seeds))[0]
        self.assertIn(f"has stopped growing: seed {last} was the last to reach new code, and 4 runs", report)
        whole = self.lcov()
        self.assertIn(report, self.search("--jobs", 2, seeds=seeds, tool="octo-farm"))
        self.assertEqual(self.lcov(), whole)
        for shard in 1, 2:
            self.search("--jobs", 1, "--shard", f"{shard}/2", "--db", f"{shard}.db", seeds=seeds, tool="octo-farm")
        self.tool("octo-farm", "merge", "all.db", "2.db", "1.db", status=0)
        self.assertIn(report, self.tool("octo-farm", "report", "--coverage", "merged.info", "all.db", status=0).stdout)
        self.assertEqual(self.lcov("merged.info"), whole)
        for damage in "reached SET point=point+9999", "module SET text=x'00'", "module SET points=x'01'":
            shutil.copy(self.folder / "all.db", self.folder / "bad.db")
            with contextlib.closing(sqlite3.connect(self.folder / "bad.db")) as database, database:
                database.execute(f"UPDATE {damage}")
            self.assertIn("is damaged", self.tool("octo-farm", "report", "bad.db", status=3).stderr)

    def test_a_farm_keeps_its_coverage_until_the_program_changes(self):
        self.journal("-g")
        for _ in range(2):
            self.assertIn("of 2 runs: 4 of 7 functions", self.search("--db", "farm.db", tool="octo-farm"))
        self.journal()
        self.assertIn("lines need debug information", self.search("--db", "farm.db", "--mended", tool="octo-farm"))

    def test_a_killed_search_leaves_its_file(self):
        self.journal("-g")
        with subprocess.Popen([TOOLS / "octo-sim", *SEARCH, "1..1000", "--json", "--coverage", "all.info"],
                              cwd=self.folder, stdout=subprocess.PIPE) as search:
            for _ in range(2):
                search.stdout.readline()
            search.kill()
            search.stdout.read()
        self.assert_lines("journal.c")

    def test_python_is_named_and_clients_are_left_out(self):
        self.runs("exec /usr/bin/python3 -Sc 'import time; time.sleep(99)'", check=f"{LOOPS} yielding")
        report = self.search(seeds="1..1")
        self.assertRegex(report, r"/python3[.\d]*: Python is not covered")
        self.assertNotIn(LOOPS.name, self.lcov())

    def test_bad_usage(self):
        self.runs("exec sleep 99")
        self.tool("octo-farm", *SEARCH, "1..1", "--db", "plain.db", status=0)
        for tool, words, message in (
                ("octo-sim", ("--seeds", "1..2", "--coverage", "a"), "host: programs"),
                ("octo-sim", (*SEARCH, "1..2", "--coverage", "no/a"), "cannot write"),
                ("octo-sim", (*SEARCH, "1..1", "--coverage", "/dev/full"), "No space"),
                ("octo-sim", (*SEARCH, "1..2", "--coverage", "test.yaml"), "a file of its own"),
                ("octo-sim", (*SEARCH, "1..2", "--coverage-only", "*"), "is for --coverage"),
                ("octo-farm", ("--seeds", "1..2", "--coverage", "a"), "host: programs"),
                ("octo-farm", ("report", "--coverage", "a", "plain.db"), "has no coverage")):
            with self.subTest(words):
                self.assertIn(message, self.tool(tool, *words, status=2).stderr)


class Long(Coverage):
    def test_go(self):
        self.runs()
        for flags in ["-trimpath", "-ldflags=-s -w"], []:
            self.command("go", "build", *flags, "-o", "journal", SOURCES / "journal.go")
            _, summary = self.assert_unchanged()
            self.assertEqual((summary["functions_reached"], summary["functions"]), (2, 3))
            self.assertIn("journal.go\nFN:10,main.journalAppend\n", self.lcov())
            self.assert_functions(["main.journalAppend"], ["main.repairAll"])
        self.assert_lines("journal.go")

    def test_rust(self):
        self.runs()
        for flag in "-O", "-g":
            self.command("rustc", "--edition=2024", flag, SOURCES / "journal.rs")
            _, summary = self.assert_unchanged()
            self.assert_functions(["journal14journal_append(?:17h.*)?$"], ["repair_all"])
            self.assertIn("journal::repair_all", [part["largest"] for part in summary["unreached"]])
            self.assertLess(summary["functions"], 20)
        self.assert_lines("journal.rs")

    def test_java_is_named(self):
        self.needs("java")
        self.runs("java -version && exec sleep 99")
        self.assertIn("libjvm.so: Java is not covered", self.search(seeds="1..1"))

    def test_a_rewound_loop_is_unchanged(self):
        self.runs(f"{LOOPS} counting && exec sleep 99")
        self.assert_unchanged("1..1")

    def test_gdb_sees_no_trap(self):
        self.needs("gdb")
        self.journal("-g", node="sleep 0.05; exec $OCTO_FILES/journal")
        script = [word for line in ("break journal_append", "continue", "next", "reverse-continue", "disassemble repair_all")
                  for word in ("-ex", line)]
        plain, covered = (re.search(r"(?s)Breakpoint 1, .*End of assembler", self.tool(
            "octo-sim", "--scenario", "test.yaml", "--seed", 1, "--until", "80ms", *flags, "--gdb", "n1", "--", "-batch",
            *script, status=0).stdout)[0] for flags in ([], ["--coverage", "all.info"]))
        self.assertEqual(plain, covered)
        self.assert_lines("journal.c")


if __name__ == "__main__":
    unittest.main()
