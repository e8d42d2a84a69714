#!/usr/bin/env python3
"""Tests the engine interface: every check, the claims, the reports, and the tutorial's example.

usage: test_engines.py WRONG_ENGINE PRIMARY_BACKUP
"""
import json
import pathlib
import re
import unittest

from harness import ROOT, FolderCase, execute, take_paths

ENGINE, PRIMARY_BACKUP = take_paths(2)
BITS = {name: 1 << int(bit) for bit, name in re.findall(r'S\(\w+, (\d+), "([a-z-]+)"\)', (ROOT / "sim/engine.h").read_text())}
SANITIZED = b"__asan_init" in pathlib.Path(ENGINE).read_bytes()

MISTAKES = {
    "always": "always: all is well",
    "agreement": "agreement: the answer # has two values",
    "assert": "crash: # crashes (failed assertion: !wrong('assert')) in 'wake' at <",
    "segv": "crash: # crashes (",
    "loop": "crash: # does not return from 'wake'",
    "nobody": "assert: # sends to node #, which does not exist",
    "leak": "heap: # leaks memory",
    "double-free": "heap: # frees a block that is already free",
    "bad-free": "crash: # crashes (sanitizer" if SANITIZED else "heap: # frees something that is not a block of its heap",
    "overflow": "crash: # crashes (sanitizer" if SANITIZED else "heap: a node has written outside a block",
    "write-after-free": "crash: # crashes (sanitizer" if SANITIZED else "heap: a node has written to freed memory",
    "greedy": "bounded: # exceeds `heap_bytes_max`",
    "pending": "liveness: # does not settle: it is never done",
    "digest": "liveness: the digests of # and # stay different",
    "endless-stop": "liveness: # does not stop",
    "raft-leaders": "election-safety: # and # are both leaders of term #",
    "raft-votes": "vote-once: # votes for both # and # in term #",
    "raft-contents": "log-matching: # appends entry # of term # with other contents than # has",
    "raft-incomplete": "leader-completeness: # leads term # without entry #",
    "raft-commits": "state-machine-safety: # commits entry # of term #, where # has committed one of term #",
    "raft-beyond": "commit-monotone: # commits entry #, but its log ends at #",
    "raft-disks": "durable-ack: # commits entry # of term #, which # of # voters have on disk",
}


class Engines(FolderCase):
    def run_it(self, words, status, program=ENGINE, survives="", **variables):
        variables["SURVIVES"] = str(sum(BITS[name] for name in survives.split()))
        return execute(program, *words.split(), cwd=self.home, variables=variables, status=status)

    def runs(self, words, status, **how):
        """Returns the runs as JSON objects, without the summary."""
        lines = map(json.loads, self.run_it(words + " --json", status, **how).stdout.splitlines())
        return [line for line in lines if "summary" not in line]

    def signatures(self, words, **how):
        return {run["signature"] for run in self.runs(words + " --keep-going", 1, **how)} - {None}

    def scenario(self, text):
        (self.home / "s.yaml").write_text("name: s\nsummary: s\n" + text)
        return "--scenario s.yaml"

    def test_each_mistake_has_its_verdict(self):
        for mistake, signature in MISTAKES.items():
            with self.subTest(mistake):
                limit = {"OCTO_CALLBACK_LIMIT": "200ms"} if mistake == "loop" else {}
                run, = self.runs("--seed 3 --ops 20", 1, WRONG=mistake, **limit)
                self.assertTrue(run["signature"].startswith(signature), run["signature"])
                self.assertIn("--seed 3", run["replay"])

    def test_right_engine_survives_everything_and_gets_every_fault(self):
        claimed = set(BITS) - {"retries"}
        runs = self.runs("--seeds 1..60 --ops 30", 0, survives=" ".join(claimed))
        causes = {cause for run in runs for cause in run["causes"].split(", ")}
        of_files = {"disk-errors", "late-errors", "bit-rot", "bad-sectors"}  # It has no files.
        self.assertEqual(causes - {"none", "poke"}, claimed - of_files)
        self.run_it("--seeds 1..3 --ops 20", 0, WRONG="raft-none")

    def test_only_claimed_faults_occur(self):
        for claim, kinds in [("kills", {"kill", "crash-in-recovery", "majority-crash"}), ("pauses", {"pause"}),
                             ("duplication", {"message-duplicated"}), ("", set())]:
            runs = self.runs("--seeds 1..15 --ops 30", 0, survives=claim)
            self.assertEqual({kind for run in runs for kind, count in run["faults"].items() if count}, kinds)

    def test_down_max_limits_crashes(self):
        for seed in range(1, 5):
            trace = self.run_it(f"--seed {seed} --ops 40 --faults all --trace - -q", 0, survives="kills power-losses",
                                DOWN_MAX="1").stdout
            most = down = 0
            for node, what in re.findall(r" (n\d) \S +\S+ (boot|fault +(?:kill|power-loss)) ", trace):
                down = down & ~(1 << int(node[1])) | (what != "boot") << int(node[1])
                most = max(most, bin(down).count("1"))
            self.assertEqual(most, 1)

    def test_links_keep_order_unless_reordering_is_claimed(self):
        self.run_it("--seeds 1..60 --ops 30", 0, WRONG="order", survives="loss delay partitions pauses kills restarts")
        for fault in ("reordering", "duplication"):
            done = self.run_it("--seeds 1..30 --ops 30 --keep-going -q", 1, WRONG="order", survives=fault + " pauses")
            self.assertRegex(done.stdout, f"once and in order\n +faults in all of these: {fault}\n")
            self.assertEqual(done.stdout.count("broken: a check fails"), 1)

    def test_histories(self):
        runs = self.runs("--seeds 1..40", 0, CLIENTS="1", survives="partitions pauses")
        self.assertGreater(sum(run["unknown"] for run in runs), 200)
        self.assertIn("linearizable: no order of the operations explains a result",
                      self.signatures("--seeds 1..5", CLIENTS="1", WRONG="stale"))
        self.assertIn("no-lost-write: the state after the faults is not what was acknowledged",
                      self.signatures("--seeds 1..60 --ops 2", CLIENTS="1", survives="kills"))
        self.assertIn("replies: # gives an operation a second, different result",
                      self.signatures("--seeds 1..10", CLIENTS="1", survives="retries"))
        self.assertRegex(self.runs("--ops 5", 1, CLIENTS="1", WRONG="refuses")[0]["why"], "0 of 5 operations have ended")

    def test_many_runs_without_an_answer_are_vacuous(self):
        silent = {"CLIENTS": "1", "WRONG": "abandons-first"}
        why = "non-vacuous: 10 of 10 runs acknowledged no operation"
        self.assertIn("this run acknowledged no operation", self.run_it("--seed 1 --ops 1", 0, **silent).stdout)
        self.run_it("--seeds 1..9 --ops 1", 0, **silent)
        self.assertIn(why, self.run_it("--seeds 1..10 --ops 1", 1, **silent).stdout)
        summary = json.loads(self.run_it("--seeds 1..10 --ops 1 --json", 1, **silent).stdout.splitlines()[-1])
        self.assertIn(why, summary["unmet"])
        self.run_it("--seeds 1..10 --ops 20", 0, **silent)
        self.run_it("--seeds 1..10 --ops 1", 0)  # An engine without clients needs no answers.

    def test_times_follow_the_timeout(self):
        for ms in (20, 2000):
            runs = self.runs("--seeds 1..8 --ops 20", 0, CLIENTS="1", survives="partitions pauses", TIMEOUT_MS=str(ms))
            for run in runs:
                self.assertTrue(2 * ms < run["virtual_ns"] / 1e6 < 150 * ms, run["virtual_ns"])

    def test_promise(self):
        self.assertEqual(self.signatures("--seeds 1..10 --ops 20", WRONG="promise", survives="power-losses"),
                         {"durable-ack: # recovers the term up to #, but had promised #"})

    def test_report_lists_checks_and_probes(self):
        self.assertNotRegex(self.run_it("--seeds 1..30 --ops 10", 0).stdout, "stayed off|never: |per second")
        report = self.run_it("--seeds 1..30 --ops 10 --counters", 0).stdout
        self.assertIn("checks that were on: always, sometimes, agreement, progress, convergence, leaks\n", report)
        self.assertRegex(report, r"stayed off.*\n +linearizability +a model with")
        self.assertRegex(report, r"level-nine +\d+\n +never: unused\n")

    def test_known_failures(self):
        (self.home / "known").write_text("# a comment\n\nalways: nobody p*\r\n")
        report = self.run_it("--seeds 1..12 --ops 20 --known known", 0, WRONG="action").stdout
        self.assertRegex(report, r"12 runs, [1-9]\d* ok, [1-9]\d* broken")
        self.assertRegex(report, r"always: nobody pokes  \(known\)\n +faults in all of these: poke")
        self.run_it("--seeds 1..12 --ops 20 --known known", 1, WRONG="always")
        self.assertIn("cannot read", self.run_it("--seeds 1..2 --known nothing", 2).stderr)
        self.assertIn("many runs", self.run_it("--known known", 2).stderr)

    def test_scenarios_set_tunables_and_actions(self):
        words = self.scenario("operations: 10\nseeds: 5\nengine:\n  level: 9\n  poke: off\nrequire:\n  level-nine: 1\n")
        self.run_it(words, 0, WRONG="action")
        self.run_it(self.scenario("operations: 10\nengine:\n  poke: 20ms\n") + " --seed 1", 1, WRONG="action")
        self.assertEqual(self.run_it("--list-scenarios", 0).stdout.split()[0], "swarm")

    def test_bad_input(self):
        for text, error in [("engine:\n  level: 10\n", "3 to 9"), ("engine:\n  levle: 3\n", "did you mean 'level'"),
                            ("faults:\n  pause: on\n", "does not claim to survive pause"),
                            ("storage:\n  keep-entries: 3\n", "Octo's own nodes")]:
            self.assertIn(error, self.run_it(self.scenario(text), 2).stderr)
        for words, error in [("--nodes 1", "2 to 15 nodes"), ("--host server", "Octo's own nodes"),
                             ("--crash-cycles 2", "does not claim to survive power-loss")]:
            self.assertIn(error, self.run_it(words, 2).stderr)
        self.assertIn("invalid struct octo_engine", self.run_it("", 2, NAME="Bad Name").stderr)

    def test_determinism(self):
        self.run_it("--seeds 1..6 --ops 20 --check-determinism", 0, survives=" ".join(set(BITS) - {"retries"}))
        self.run_it("--seeds 1..3 --ops 20 --check-determinism", 0, CLIENTS="1", survives="partitions")
        self.run_it("--ops 20 --check-determinism", 3, WRONG="process")

    def test_crash_is_minimized(self):
        done = self.run_it("min --seed 2 --ops 20 --same-seed --for 0 --jobs 1 -o crash.plan", 0, WRONG="assert",
                           survives="pauses loss")
        self.assertIn("Faults that it needs: none", done.stdout)
        self.assertIn("failed assertion", self.run_it("--replay crash.plan --strict", 1, WRONG="assert",
                                                      survives="pauses loss").stdout)

    def test_farm(self):
        done = self.run_it("farm --seeds 1..12 --jobs 1 --db farm.db", 1, WRONG="action")
        self.assertIn("nobody pokes", done.stdout)

    def test_example_is_found_minimized_and_drawn(self):
        failed = self.runs("--seeds 1..1000", 1, program=PRIMARY_BACKUP)[-1]
        done = self.run_it(f"min --seed {failed['seed']} --for 0 --jobs 1 -o p.plan --html p.html", 0, program=PRIMARY_BACKUP)
        self.assertRegex(done.stdout, r"Faults that it needs: partitions, kills\n(.*\n)*.* n1 is killed\n")
        self.assertLessEqual(len(re.findall(r"^op ", (self.home / "p.plan").read_text(), re.M)), 5)
        self.assertIn("<title>Octo: a run", (self.home / "p.html").read_text())
        replayed, = self.runs("--replay p.plan --strict", 1, program=PRIMARY_BACKUP)
        self.assertEqual((replayed["signature"], replayed["stale"]), (failed["signature"], None))


if __name__ == "__main__":
    unittest.main()
