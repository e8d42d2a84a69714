#!/usr/bin/env python3
"""Tests what the minimizer does with waiting, settings and crashes, and the point of no return.

usage: test_shrinking.py PATH-TO-octo-shrink-cases PATH-TO-octo-sim [unittest arguments]
"""
import base64
import json
import re
import unittest

from harness import FolderCase, execute, take_paths

CASES, SIM = take_paths(2)

LATE_LOSS = """octo-plan 2
nodes 2
faults all
crash by=n1 time=100ms fault=kill down=50ms
crash by=n1 time=300ms fault=kill down=50ms
message-lost by=n1 to=n2 life=3 what=number of=1
"""


class Case(FolderCase):
    def start(self, bug, *words, status=None):
        return execute(SIM if bug is None else CASES, *words, cwd=self.home, variables={"BUG": bug or ""},
                       status=status)

    def result(self, bug, *words):
        return json.loads(self.start(bug, *words, "--json").stdout)

    def failing(self, bug, *words):
        """Returns the flags of the first run that fails."""
        lines = self.start(bug, "--seeds", "1..50", *words, "--json", status=1).stdout.splitlines()
        return "--seed", next(run["seed"] for run in map(json.loads, lines) if run["verdict"] == "broken"), *words

    def minimized(self, bug, *words):
        """Returns the report and the plan, which must fail with the bug. The search ends by itself."""
        report = self.start(bug, "min", *words, "--for", 0, "--jobs", 1, "-o", "small.plan", status=0).stdout
        run = self.result(bug, "--replay", "small.plan", "--strict")
        self.assertEqual((run["verdict"], run["stale"]), ("broken", None))
        return report, (self.home / "small.plan").read_text()

    def saved(self, text):
        (self.home / "given.plan").write_text(text)
        return "given.plan"


def header(name, plan):
    return int(re.search(rf"(?m)^{name} (\d+)$", plan)[1])


class Minimizing(Case):
    def test_operations_that_pass_time_become_waiting(self):
        for host in "kernel", "server":
            run = self.failing("timer", "--host", host, "--nodes", 3, "--ops", 200)
            report, plan = self.minimized("timer", *run)
            self.assertEqual((header("ops", plan), header("seed", plan)), (2, run[1]), plan)
            self.assertNotIn("Moved", report)
            self.start("", "--replay", "small.plan", "--strict", status=0)

    def test_a_threshold_is_lowered(self):
        run = self.failing("snapshot", "--host", "kernel", "--nodes", 1, "--ops", 200)
        _, plan = self.minimized("snapshot", *run, "--same-seed")
        self.assertLessEqual(header("ops", plan), 2, plan)
        self.assertRegex(plan, r"(?m)^setting what=snapshot-entries value=\d$")
        self.assertEqual(header("seed", plan), run[1])
        self.start("", "--replay", "small.plan", status=0)

    def test_crashes_that_only_count_incarnations_are_dropped(self):
        _, plan = self.minimized("order", self.saved(LATE_LOSS))
        self.assertNotRegex(plan, "(?m)^crash")
        self.assertRegex(plan, "(?m)^message-lost by=n1 to=n2 life=1 ")

    def test_a_plan_that_needs_a_global_variable_is_reported(self):
        run = self.failing("timer", "--host", "kernel", "--nodes", 1, "--ops", 200, "--faults", "none")
        done = self.start("global", "min", *run, "--for", 0, "--jobs", 1, status=3)
        self.assertIn("the likely cause is state outside the heap", done.stderr)


class Settings(Case):
    def test_a_line_sets_a_tunable_within_its_range(self):
        plan = "octo-plan 2\nsetting what=threshold value={}\n"
        trace = self.start("order", "--replay", self.saved(plan.format(77)), "--strict", "--trace", "-", status=0)
        self.assertIn(" order threshold=77\n", trace.stdout)
        for value in 1, 101:
            run = self.result("order", "--replay", self.saved(plan.format(value)))
            self.assertIn("value= is outside the limits", run["stale"])

    def test_the_smallest_sizes_are_no_failure(self):
        lines = "".join(f"setting what={name} value={value}\n" for name, value in (
            ("snapshot-entries", 1), ("keep-entries", 0), ("segment-sectors", 4), ("append-entries", 1), ("inflight", 1)))
        for host in "kernel", "server":
            plan = self.saved(f"octo-plan 2\nhost {host}\nnodes 3\nops 20\n{lines}")
            self.start(None, "--replay", plan, "--strict", status=0)

    def test_the_limit_of_times_is_stated(self):
        done = self.start(None, "--replay", self.saved("octo-plan 2\npause by=n1 time=31536001s for=1s\n"), status=2)
        self.assertIn("up to 31536000s (365 days)", done.stderr)

    def test_words_of_a_scenario_may_have_any_letter_case(self):
        text = ("name: words\nsummary: words\nnodes: 3\noperations: 20\nmix: {}\nhost: {}\ntransport: {}\n"
                "schedule:\n  crash-target: {}\n  rot-target: {}\nsteps:\n  - {} 1s {}\n")
        words = "Swarm", "KERNEL", "None", "Leader", "ENTRY", "At", "Cut The Leader From Others, Then Restart N2"
        hashes = set()
        for spelled in words, [word.lower() for word in words]:
            (self.home / "words.yaml").write_text(text.format(*spelled))
            hashes.add(self.result(None, "--scenario", "words.yaml", "--seed", 1)["hash"])
        self.assertEqual(len(hashes), 1)


class Branches(Case):
    RUN = "--nodes", 3, "--ops", 60

    def events(self, *words):
        """Returns the lines of a trace up to 600 ms, and the later ones."""
        lines = [line for line in self.start(None, *words, "--trace", "-").stdout.splitlines() if " run " not in line]
        count = sum(float(line.split()[1]) <= 600000 for line in lines)
        return lines[:count], lines[count:]

    def test_the_past_stays_and_the_future_follows_its_seed(self):
        for host in "kernel", "server":
            seed = "--seed", 3, "--host", host, *self.RUN
            self.start(None, *seed, "--record", "run.plan")
            for run in seed, ("--replay", "run.plan"):
                plain, first, again, second = (self.events(*run, *words) for words in (
                    (), ("--branch", "600ms:1"), ("--branch", "0.6s:1"), ("--branch", "600ms:2")))
                self.assertGreater(len(plain[0]), 50)
                self.assertTrue(plain[0] == first[0] == second[0])
                self.assertTrue(plain[1] != first[1] == again[1] != second[1])

    def test_a_branched_run_replays_from_its_command_and_its_recording(self):
        listed = self.saved('octo-plan 2\nnodes 3\nop command="set a 1"\nop time=700ms command="get a" repeat=3\n')
        for run in [("--seed", seed, *self.RUN) for seed in range(1, 5)] + [("--replay", listed)]:
            first = self.result(None, *run, "--branch", "500ms:9", "--record", "branched.plan")
            self.assertEqual(self.result(None, *first["replay"].split()[1:])["hash"], first["hash"])
            self.assertEqual(self.result(None, "--replay", "branched.plan")["hash"], first["hash"])
        self.assertNotIn('"get a"', (self.home / "branched.plan").read_text())

    def test_bad_usage(self):
        for value in "", "1s", "1s:", ":1", "1:1", "1s:-1", "1s:1:1", "8761h:1", "1" * 99 + "s:1":
            self.assertIn("--branch needs", self.start(None, "--branch", value, status=2).stderr)
        for words in ("--seeds", "1..2"), ("--check-determinism",), ("--replay", "."):
            self.assertIn("--branch is for one run", self.start(None, "--branch", "1s:1", *words, status=2).stderr)


class NoReturn(Case):
    def test_it_is_where_the_message_is_lost(self):
        report, plan = self.minimized("order", self.saved(LATE_LOSS), "--html", "small.html")
        point = header("no-return-ns", plan)
        trace = self.start("order", "--replay", "small.plan", "--trace", "-").stdout
        self.assertEqual(point, int(re.search(r"(\d+\.\d+) .* message-lost", trace)[1].replace(".", "")))
        self.assertIn(f" noreturn from-ns={point}\n", trace)
        self.assertRegex(report, rf"\n +{point / 1e6:.3f} ms  -- point of no return")
        page = re.search(r'<script id="run"[^>]*>([^<]*)', (self.home / "small.html").read_text())[1]
        self.assertIn(b"-- point of no return", base64.b64decode(page))

        def failures(time):
            return sum(self.start("order", "--replay", "small.plan", "--branch", f"{time}ns:{seed}").returncode
                       for seed in range(101, 109))
        self.assertGreaterEqual(failures(point), 7)
        self.assertLessEqual(failures(point - 1), 2)


if __name__ == "__main__":
    unittest.main()
