#!/usr/bin/env python3
"""What a user is told whose machine is wrong: it is the machine, where, and what repeats it.

usage: test_own_machine.py OWN LEASE OCTO_SIM
"""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

OWN, LEASE, OCTO_SIM = sys.argv[1:]
SANITIZED = b"__asan_init" in open(OWN, "rb").read()


def run(fault, *words, program=OWN):
    # A sanitizer has its own say after ours, and a machine's fault is no leak.
    environment = {**os.environ, "OWN_FAULT": fault, "NO_COLOR": "1"}
    return subprocess.run([program, *words], capture_output=True, text=True, env=environment, timeout=120)


class OwnMachine(unittest.TestCase):
    def broken(self, fault, *expected, words=("--seeds", "1..8", "--ops", "400")):
        """The fault is named as the machine's, and its line repeats it."""
        done = run(fault, *words)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("broken: machine at event", done.stdout)
        why = re.search(r"^  why +(.*)$", done.stdout, re.M).group(1)
        for text in expected:
            self.assertIn(text, why)
        line = re.search(r"^  replay +(.*)$", done.stdout, re.M).group(1)
        program, *again = shlex.split(line)
        if fault != "clock":
            self.assertIn(why, run(fault, *again, program=program).stdout)
        return why

    def test_sound(self):
        done = run("", "--seeds", "1..10")
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        self.assertEqual(run("", "--seed", "3", "--check-determinism").returncode, 0)

    def test_refuses_its_snapshot(self):
        self.broken("refuses", "refuses its own snapshot", "malformed input", "the last piece may be empty")

    def test_snapshot_forgets_a_field(self):
        self.broken("forgets", "does not come back from its own snapshot", "field left out")

    def test_snapshot_does_not_end(self):
        self.broken("stuck", "snapshot does not get on")

    def test_snapshot_waits_for_a_whole_buffer(self):
        """A snapshot is given up just when the machine has asked for more room, and so does the next one."""
        done = run("wants-room", "--seeds", "1..60", "--ops", "400", "--faults", "disk", "--io-errors", "10", "-q")
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)

    def test_result_beyond_its_buffer(self):
        self.broken("long-result", "apply writes", "bytes where")

    def test_memory_too_small(self):
        self.broken("large", "too small for init", "--machine-memory")
        done = run("large", "--seeds", "1..10", "--machine-memory", "512 KiB", "-q")
        self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)
        done = run("alone", "--seed", "1", "--ops", "60", "--machine-memory", "128MiB", "-q")  # and so have its models
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))
        for size in "1KiB", "1GiB", "many", "":
            done = run("", "--machine-memory", size)
            self.assertEqual(done.returncode, 2)
            self.assertIn("wants a size from 64KiB to 256MiB", done.stderr)

    def test_memory_is_in_the_plan(self):
        with tempfile.TemporaryDirectory() as folder:
            plan = os.path.join(folder, "run.plan")
            made = run("large", "--seed", "4", "--ops", "50", "--machine-memory", "512KiB", "--record", plan)
            again = run("large", "--replay", plan)
            self.assertEqual((again.returncode, again.stderr), (0, ""))
            self.assertEqual(*(re.search("trace hash.*", done.stdout).group() for done in (made, again)))
            other = run("", "--replay", plan, program=OCTO_SIM)
            self.assertEqual(other.returncode, 2)
            self.assertIn("of the machine 'sums', and this program has 'kv'", other.stderr)

    def test_assertion_of_the_machine(self):
        self.broken("assert", "assertion of the machine breaks in apply, for n", "sums->values[0] > 1000000",
                    "own_machine.c", "the command: 0")

    def test_not_deterministic(self):
        for fault in "clock", "global":
            self.broken(fault, "not deterministic", " gave n", ": 0", " -> ", "(event ", "; and n")
            done = run(fault, "--seed", "1", "--check-determinism")
            self.assertEqual(done.returncode, 3)
            first, other = re.findall(r"^  (?:first|other) run +\w+ +(.*)$", done.stdout, re.M)
            self.assertNotEqual(first, other)
            self.assertIn("trace  apply index=", first)
            self.assertIn(" -> ", first)

    def test_clients_are_told_what_came_of_it(self):
        self.assertEqual(run("asks", "--seeds", "1..12", "--ops", "300", "-q").returncode, 0)
        self.assertEqual(run("asks", "--seed", "5", "--ops", "300", "--check-determinism").returncode, 0)

    def test_model(self):
        self.broken("model", "the machine answers otherwise than its model; 0", "; the model: 0")

    def test_model_of_each_part(self):
        why = self.broken("part", "the machine answers otherwise than its model; sum ", ": 0", "; the model: 0")
        self.assertRegex(why, r"; sum (\d): 0\1")
        self.broken("spills", "otherwise than if there were this part alone; sum ", "; alone: 0")
        for fault in "alone", "queries":
            self.assertEqual(run(fault, "--seeds", "1..12", "--ops", "300", "-q").stdout, "")

    def test_reads_are_judged_by_the_model(self):
        self.broken("misreads", "otherwise than its model; sum ", "; a read on n", ", of entries up to ")

    @unittest.skipIf(LEASE == "none", "the example is a node, too, and there is no libuv")
    def test_example(self):
        done = run("", "--seeds", "1..10", "--json", program=LEASE)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        marks = json.loads(done.stdout.splitlines()[-1])["own_marks"]
        self.assertEqual(list(marks), ["refused-as-held", "ended-by-itself", "given-back-too-late"])
        self.assertNotIn(0, marks.values())
        self.assertIn("  marks of lease\n    refused-as-held ", run("", "--seeds", "1..2", program=LEASE).stdout)

    @unittest.skipIf(LEASE == "none", "likewise")
    def test_invariant_of_the_example(self):
        with tempfile.TemporaryDirectory() as folder:
            plan, environment = os.path.join(folder, "run.plan"), {**os.environ, "LEASE_BUG": "1"}
            for words in ("--seed", "1", "--record", plan), ("--replay", plan):
                done = subprocess.run([LEASE, *words], capture_output=True, text=True, env=environment)
                self.assertEqual((done.returncode, done.stderr), (1, ""))
                self.assertRegex(done.stdout, r"two clients hold one lock; after hold lock \d for 9\d\d ms: token \d+; entry")
            self.assertIn("expect machine: two clients hold one lock\n", open(plan).read())

    def test_minimizer_and_farm_are_in_the_program(self):
        with tempfile.TemporaryDirectory() as folder:
            plan, database = os.path.join(folder, "small.plan"), os.path.join(folder, "farm.db")
            done = run("assert", "min", "--seed", "2", "--ops", "200", "--for", "20", "-o", plan)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("  lines ", done.stdout)
            self.assertRegex(done.stdout, r"n\d applies entry \d+: 0\w+ -> ")
            again = run("assert", "--replay", plan)
            self.assertEqual((again.returncode, again.stderr), (1, ""))
            self.assertIn("assertion of the machine breaks in apply", again.stdout)
            self.assertIn("machine sums\n", open(plan).read())
            done = run("assert", "farm", "--scenario", "swarm", "--seeds", "1..3", "--db", database)
            self.assertEqual(done.returncode, 1, done.stderr)
            line = re.search(r"^ +(\S+octo-own-machine --scenario.*)$", done.stdout, re.M).group(1)
            self.assertIn("assertion of the machine breaks", run("assert", *shlex.split(line)[1:]).stdout)
        if LEASE != "none":
            done = run("", "farm", program=LEASE)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn("made without a farm: link octo-farm", done.stderr)

    def test_scenarios_and_farms_know_its_marks(self):
        with tempfile.TemporaryDirectory() as folder:
            scenario, database, rows = (os.path.join(folder, name) for name in ("mine.yaml", "farm.db", "rows"))
            for mark, status, said in (("seven-added: 1 in 4 seeds", 0, ""), ("seven-added: 1000", 1, "requires seven-added"),
                                       ("seven-aded: 1", 2, "did you mean 'seven-added'?"),
                                       ("never-at-all: 1 in 4 seeds", 1, "requires never-at-all 1 times in 4 seeds")):
                with open(scenario, "w") as file:
                    file.write(f"name: mine\nsummary: mine\nmix: none\noperations: 400\nrequire:\n  {mark}\n")
                done = run("alone", "--scenario", scenario, "--seeds", "1..4", "-q")
                self.assertEqual(done.returncode, status, done.stdout + done.stderr)
                self.assertIn(said, done.stdout + done.stderr)
            other = run("", "--scenario", scenario, program=OCTO_SIM)
            self.assertEqual(other.returncode, 2)
            self.assertIn("unknown key 'never-at-all'", other.stderr)
            # Its lines are right in every folder, whatever was typed.
            done = subprocess.run([os.path.relpath(OWN, folder), "farm", "--scenario", "mine.yaml", "--seeds", "1..4",
                                   "--db", database, "--ndjson", rows], capture_output=True, text=True, cwd=folder,
                                  env={**os.environ, "OWN_FAULT": "alone"})
            self.assertEqual((done.returncode, done.stderr), (1, ""))
            self.assertIn("requires never-at-all 1 times in 4 seeds", done.stdout)
            self.assertRegex(done.stdout, r"\nmarks of sums\n  seven-added +\d+\n  never: never-at-all\n")
            with open(rows) as file:
                row = json.loads(file.readline())
            self.assertEqual(list(row["own_marks"]), ["seven-added", "never-at-all"])
            program, *again = shlex.split(row["replay"])
            self.assertEqual(json.loads(run("alone", *again, "--json", program=program).stdout)["hash"], row["hash"])

    @unittest.skipIf(LEASE == "none", "likewise")
    def test_what_is_left_of_a_wrong_machine_is_what_it_was_asked(self):
        with tempfile.TemporaryDirectory() as folder:
            plan, environment = os.path.join(folder, "small.plan"), {**os.environ, "LEASE_BUG": "1"}
            done = subprocess.run([LEASE, "min", "--seed", "1", "-o", plan], capture_output=True, text=True, env=environment)
            self.assertEqual(done.returncode, 0, done.stderr)
            locks = re.findall(r"n1 applies entry \d: hold lock (\d+) for \d+ ms: token ([12])\n", done.stdout)
            self.assertEqual([token for _, token in locks], ["1", "2"], done.stdout)
            self.assertEqual(len({lock for lock, _ in locks}), 1)
            self.assertIn("\nops 2\n", open(plan).read())
            again = subprocess.run([LEASE, "--replay", plan], capture_output=True, text=True, env=environment)
            self.assertEqual((again.returncode, again.stderr), (1, ""))

    def test_query_that_is_never_called(self):
        done = run("query", "--seed", "1", "--ops", "20")
        self.assertEqual(done.returncode, 0)
        self.assertIn("'query' is never called: 'reads' has to say", done.stderr)

    def crashed(self, fault, *expected):
        done = run(fault, "--seeds", "5..9", "--ops", "100")
        self.assertLess(done.returncode, 0)
        for text in (*expected, " in apply, for n", " of seed 5\n", "\n  command   0", " (2 bytes)\n"):
            self.assertIn(text, done.stderr)
        line = re.search(r"^  replay +(.*)$", done.stderr, re.M).group(1)
        again = run(fault, *shlex.split(line)[1:])
        self.assertEqual(again.stderr.splitlines()[:3], done.stderr.splitlines()[:3])
        before = run(fault, *shlex.split(re.search(r"^  before +(.*)$", done.stderr, re.M).group(1))[1:])
        self.assertEqual(before.returncode, 0, before.stderr)
        self.assertIn(" trace  apply index=", before.stdout)

    @unittest.skipIf(SANITIZED, "a sanitizer ends the program in its own way")
    def test_crashes(self):
        self.crashed("segfault", "the machine crashes (segmentation fault)")
        self.crashed("abort", "the machine crashes (abort)")

    def test_does_not_return(self):
        process = subprocess.Popen([OWN, "--seed", "7"], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                                   env={**os.environ, "OWN_FAULT": "hang"})
        try:
            self.assertIn("the machine does not return", process.stderr.readline())
        finally:
            process.kill()
            process.communicate()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
