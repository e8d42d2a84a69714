#!/usr/bin/env python3
"""Malformed commands, leaks, and state machines with a heap of their own.

usage: test_heaps.py HEAP_MACHINE SQL_MACHINE [TEST]...
"""
import pathlib
import re
import resource
import shlex
import unittest

from harness import FolderCase, execute, free_ports, take_paths

HEAP, SQL = take_paths(2)
SANITIZED = b"__asan_init" in pathlib.Path(SQL).read_bytes()
SEEDS = ("--seeds", "1..16", "--nodes", "3", "--ops", "240")
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def field(name, text):
    return re.search(rf"^ *{name} +(.*)$", text, re.M)[1]


def count(name, done):
    return int(re.findall(rf"\b{name} (\d+)", done.stderr)[-1])


class Case(FolderCase):
    def run_with(self, fault, *words, program=HEAP, **variables):
        return execute(program, *words, cwd=self.home, variables={"HEAP_FAULT": fault, "NO_COLOR": "1", **variables})

    def passes(self, fault, *words, **options):
        done = self.run_with(fault, *words, **options)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done

    def fails(self, fault, why, words=SEEDS):
        """Returns the flags that repeat the failure."""
        done = self.run_with(fault, *words)
        self.assertIn("broken: machine", done.stdout)
        self.assertRegex(field("why", done.stdout), why)
        return shlex.split(field("replay", done.stdout))[1:]


class Malformed(Case):
    def test_each_kind_finds_its_mistake(self):
        self.fails("short", r"crashes \(abort\) in apply.*the command: malformed (\w\w){1,4}$")
        self.fails("long", r"the command: malformed \w{10}ff")
        self.fails("op", r"the command: malformed (?!00|01)\w{10}$")

    def test_both_hosts_send_them_and_strict_tests_never_see_them(self):
        for host in "kernel", "server":
            self.assertGreater(count("odd", self.passes("", *SEEDS, "--host", host)), 0)

    def test_switch_and_runs_without_faults(self):
        self.assertEqual(count("odd", self.passes("trusting", *SEEDS)), 0)
        self.assertEqual(count("odd", self.passes("short", *SEEDS, "--faults", "none")), 0)

    def test_tests_may_ask_to_see_them(self):
        self.fails("checked", "a number is too large")

    def test_plans(self):
        seed = self.fails("short", "malformed")
        self.passes("", *seed, "--check-determinism")
        recorded = self.passes("", *seed, "--record", "all.plan", "--trace", "all.trace")
        self.assertIn("| malformed ", (self.home / "all.trace").read_text())
        replayed = self.passes("", "--replay", "all.plan")
        self.assertEqual(field("trace hash", replayed.stdout), field("trace hash", recorded.stdout))
        self.fails("short", "malformed", ("--replay", "all.plan"))

        # A plan of an earlier release has no such values, and gets no malformed command.
        self.passes("trusting", *seed, "--record", "old.plan")
        self.assertNotIn("malformed=", (self.home / "old.plan").read_text())
        self.assertEqual(count("odd", self.passes("short", "--replay", "old.plan")), 0)

        self.passes("short", "min", *seed, "--same-seed", "-o", "small.plan")
        text = (self.home / "small.plan").read_text()
        lines = re.findall(r"^op .*", text, re.M)
        self.assertEqual(len(lines), 1, text)
        self.assertRegex(lines[0], r'command="p\w+ \d+".* malformed=truncate:[1-4]')
        self.fails("short", "malformed", ("--replay", "small.plan"))

        def edit(value):
            edited = re.sub(r"malformed=\S+", f"malformed={value}", re.sub(r"(?m)^expect.*", "", text))
            (self.home / "edited.plan").write_text(edited)
            return "--replay", "edited.plan"

        self.fails("op", "the command: malformed c3", edit("set:0:c3"))
        self.fails("long", r"the command: malformed \w{10}ffff$", edit("extend:2"))
        for value in "set:4096:00", "truncate:4096", "extend:4096":
            self.passes("", *edit(value))
        for value in "truncate", "truncate:0", "truncate:-1", "extend:4097", "extend:1:00", "set:1", "set:1:f", "set:1:fff":
            done = self.run_with("", *edit(value))
            self.assertEqual(done.returncode, 2, value)
            self.assertIn("malformed= needs truncate:SIZE", done.stderr)


class Memory(Case):
    def test_leak(self):
        words = ("--seeds", "1..10", "--nodes", "3", "--ops", "600")
        seed = self.fails("leak", r"^a replica uses far more memory than one restored from its snapshot; n\d had \d+ ", words)
        self.passes("leak-allowed", *seed)

    def test_sizes_are_those_that_the_header_states(self):
        done = self.passes("", *SEEDS, "--ops", "500")
        least, most = map(int, re.search(r"results (\d+) (\d+)", done.stderr).groups())
        self.assertTrue(2048 <= least < most <= 4608, done.stderr)
        self.assertEqual(count("block", done), 480)


class Destroy(Case):
    def balanced(self, done, least):
        self.assertGreaterEqual(count("inits", done), least)
        self.assertEqual(count("destroys", done), count("inits", done))

    def test_every_simulated_state_ends(self):
        for host in "kernel", "server":
            self.balanced(self.passes("heap", "--seeds", "1..6", "--ops", "400", "--faults", "all", "--host", host), 60)
        for words in ("--until", "2000"), ("--until", "2000", "--dump", "1"), ("--ops", "100", "--dump", "1"):
            self.balanced(self.passes("heap", "--seed", "1", *words), 5)

    def test_states_of_failing_runs_end(self):
        done = self.run_with("heap-history", "--seed", "1", "--nodes", "1", "--ops", "600", "--faults", "none")
        self.assertIn("broken: snapshot-equals-prefix", done.stdout)
        self.balanced(done, 4)

    def test_real_node_backup_and_restore(self):
        done = self.passes("heap", "node", self.home / "data", *free_ports(1))
        self.assertEqual(done.stdout.splitlines(), [f"depth {depth}, states left 0" for depth in (1, 2, 3)])
        self.balanced(done, 5)

    def test_failure_in_destroy_is_a_verdict(self):
        self.fails("heap-destroy-crashes", r"crashes \(abort\) in destroy")
        self.fails("heap-destroy-asserts", "an assertion of the machine breaks in destroy")

    def test_determinism(self):
        words = ("--seed", "3", "--ops", "200", "--check-determinism")
        self.assertNotIn("outside", self.passes("", *words).stdout)
        done = self.passes("heap", *words)
        self.assertIn("state is outside the world (it has a destroy)", done.stdout)
        self.balanced(done, 15)
        done = self.passes("heap-without-destroy", *words, ASAN_OPTIONS="detect_leaks=0")
        self.assertIn("state is outside the world (it uses the heap, and has no destroy", done.stdout)

    def test_sqlite(self):
        done = self.passes("", "--seeds", "1..6", "--ops", "200", "--crash-cycles", "3", program=SQL)
        self.assertEqual(done.stderr, "SQLite holds 0 bytes\n")
        if not SANITIZED:  # which needs more memory than that
            self.passes("", "farm", "--scenario", "crash-cycles-10", "--seeds", "1..30", "--jobs", "1", "--memory", "64",
                        program=SQL)


if __name__ == "__main__":
    unittest.main()
