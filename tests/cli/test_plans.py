#!/usr/bin/env python3
"""Tests readable plans, stale plans, and what the minimizer makes of a state machine's commands.

usage: test_plans.py PATH-TO-octo-min-machine PATH-TO-octo-sim [unittest arguments]
"""
import json
import re
import unittest

from harness import FolderCase, execute, take_paths

TANKS, SIM = take_paths(2)

WRONG = "expect machine: the machine answers otherwise than its model\n"
HEAD = "octo-plan 2\nnodes 1\n"


class Case(FolderCase):
    def setUp(self):
        self.plan = self.home / "test.plan"

    def start(self, letters, *words):
        """Runs the tanks of min_machine.c with these letters, or octo-sim with None."""
        return execute(SIM if letters is None else TANKS, *words, variables={"TANKS": letters or ""})

    def replay(self, letters, *words, text=None):
        if text is not None:
            self.plan.write_text(text)
        done = self.start(letters, "--replay", self.plan, "--json", *words)
        self.assertTrue(done.stdout, done.stderr)
        return done.returncode, json.loads(done.stdout)

    def failing_seed(self, letters, why="", host="any"):
        for seed in range(1, 100):
            run = json.loads(self.start(letters, "--seed", seed, "--nodes", 3, "--host", host, "--json").stdout)
            if run["verdict"] == "broken" and re.search(why, run["why"]):
                return seed
        self.fail(f"no seed fails with {letters}: {why}")

    def minimize(self, letters, why="", *words, host="any"):
        """Returns the `op` lines. The search ends by itself, so the speed of the host does not matter."""
        done = self.start(letters, "min", "--seed", self.failing_seed(letters, why, host), "--nodes", 3, "--for", 0,
                          "--host", host, "-o", self.plan, *words)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        text = self.plan.read_text()
        self.assertNotIn("bits=", text)
        operations = [line for line, repeat in re.findall(r"^(op .*?)(?: repeat=(\d+))?$", text, re.M)
                      for _ in range(int(repeat or 1))]
        self.assertIn(f"\nops {len(operations)}\n", text)
        status, run = self.replay(letters, "--strict")
        self.assertEqual((status, run["stale"]), (1, None))
        return operations


class Minimizing(Case):
    def test_at_most_twice_the_fewest_operations_remain(self):
        for letters, fewest in ("z", 1), ("m", 4), ("l", 3), ("Td", 2):
            with self.subTest(letters):
                self.assertLessEqual(len(self.minimize(letters)), 2 * fewest)
                fixed = "T" if "T" in letters else ""
                self.assertEqual(self.replay(fixed, "--strict")[0], 0)

    def test_a_run_of_servers_stays_one(self):
        self.assertLessEqual(len(self.minimize("d", host="server")), 4)
        status, run = self.replay("", "--strict")
        self.assertEqual((status, run["host"], run["nodes"]), (0, "server", 1))

    def test_a_command_that_needs_a_long_history_is_replaced(self):
        self.assertLessEqual(len(self.minimize("c", r"move #\d ([7-9]|1\d):")), 6)

    def test_it_stays_with_the_rarer_bug(self):
        # The other bugs need fewer commands. One is in another command, and one in the same.
        operations = self.minimize("edz", r"drain #\d 1\d\d: 1;", host="kernel")
        self.assertLessEqual(len(operations), 6)
        self.assertEqual(self.replay("e")[0], 1)
        self.assertEqual(self.replay("dz")[0], 0)

    def test_faults_remain_where_they_are_needed(self):
        self.minimize("s")
        self.assertRegex(self.plan.read_text(), r"\ncrash.* by=n1 .*down=\d+(\.\d)?ms")
        self.assertEqual(self.replay("", "--strict")[0], 0)

    def test_the_result_does_not_depend_on_the_jobs(self):
        self.assertEqual(self.minimize("d", "", "--jobs", 1), self.minimize("d", "", "--jobs", 3))

    def test_a_recording_is_minimized_with_its_own_commands(self):
        self.start("d", "--seed", self.failing_seed("d"), "--nodes", 3, "--record", self.plan)
        for letters in "d", "dW":  # with W, the seed no longer gives the recorded run
            done = self.start(letters, "min", self.plan, "--for", 0, "-q")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertRegex(done.stdout, r'\n\nop by=c0 command="fill #(\d) \d+".*\nop by=c0 command="drain #\1 7"')


class Keeping(Case):
    KEPT = (HEAD + WRONG + 'op command="fill #1 60" bytes=00013c result=3c00\n'
            'op command="drain #1 7" bytes=010107\n')

    def stale(self, letters, text, why):
        status, run = self.replay(letters, "--strict", text=text)
        self.assertEqual((status, run["verdict"]), (5, "stale"))
        self.assertIn(why, run["stale"])
        done = self.start(letters, "--replay", self.plan, "-q")
        self.assertEqual(done.returncode, 0, "the status is 5 only on request")
        self.assertRegex(done.stdout, rf"^seed \d+: ok .*\n  stale     .*{re.escape(why)}")

    def test_a_plan_survives_a_change_of_the_workload(self):
        self.minimize("d")
        self.assertEqual(self.replay("dW", "--strict")[0], 1)
        self.assertEqual(self.replay("W", "--strict")[0], 0)

    def test_with_a_parser_it_survives_a_change_of_the_encoding(self):
        self.assertNotIn("bytes=", "".join(self.minimize("dP")))
        self.assertEqual(self.replay("dPE", "--strict")[0], 1)

    def test_bytes_that_have_changed_their_meaning(self):
        self.assertEqual(self.replay("d", "--strict", text=self.KEPT)[0], 1)
        self.stale("dE", self.KEPT, 'bytes= now means "drain #1 60"')

    def test_a_result_that_has_changed(self):
        self.stale("dC", self.KEPT, "result=3c00: the result is now 0000")

    def test_a_plan_without_its_commands_cannot_show_a_fix(self):
        self.stale("", "octo-plan 1\nnodes 1\nops 2\nbase calm\n" + WRONG, "does not list its commands")

    def test_faults_that_miss(self):
        head, op = "octo-plan 2\nnodes 3\n", 'op command="get a"\n'
        crash = "crash by=n1 time=100ms fault=kill down=50ms"
        self.stale(None, f"{head}{crash} leader=n2\n{op}", "there is no leader")
        self.stale(None, f"{head}{crash}\npause by=n1 time=120ms for=1ms\n{op}", "the node was already down")
        self.stale(None, f"{head}quiet-ns 0\n{crash}\n{op}", "no faults are injected at that time")
        self.stale(None, f"{head}damage by=n1 time=1s fault=disk-rot file=identity how=zero\n{op}", "fault budget")
        self.stale(None, f"{head}message-lost by=n1 to=n2 life=9\n{op}", "the line never matched")
        self.stale(None, f"{head}client-target by=c0 session=1 sequence=1 try=1 node=n7\n{op}", "outside the limits")

    def test_a_violation_counts_before_staleness(self):
        status, run = self.replay("d", "--strict", text=self.KEPT.replace("result=3c00", "result=0100"))
        self.assertEqual((status, run["verdict"]), (1, "broken"))
        self.assertIn("the result is now 3c00", run["stale"])

    def test_a_coverage_probe_that_is_missed(self):
        text = HEAD + 'marks log-truncated\nop command="get a"\n'
        self.assertEqual(self.replay(None, text=text)[0], 1)
        self.assertEqual(self.replay(None, "--strict")[0], 5)


class Writing(Case):
    def test_commands_as_text_need_no_parser(self):
        text = HEAD + 'op command="fill #2 9"\nop command="drain #2 7"  # a comment\n'
        for letters in "d", "dE", "dP":
            self.assertIn("drain #2 7: 3; the model: drain #2 7: 2", self.replay(letters, text=text)[1]["why"])
        self.plan.write_text(HEAD + 'op command="fill #2 250"\n')
        done = self.start("", "--replay", self.plan)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn('"fill #2 250" is not a command of \'tanks\' that its workload generates', done.stderr)
        self.assertEqual(self.replay("P")[0], 0)

    def test_operations_start_at_their_time_or_after_the_previous_line(self):
        self.plan.write_text(HEAD + 'op by=c0 time=5s command="fill #0 1"\nop by=c1 command="fill #0 2"\n'
                             'op by=c40 time=1s command="fill #0 4"\nop by=c2 read=yes command="look #0 0"\n')
        done = self.start("P", "--replay", self.plan, "--strict", "--trace", "-")
        self.assertEqual(done.returncode, 0, done.stderr)
        seen = re.findall(r"^ *\d+ +(\d)\d{6}\.\d+ .* (apply|answer) .*\| (.*: \d+)$", done.stdout, re.M)
        self.assertEqual(seen, [("1", "apply", "fill #0 4: 4"), ("1", "answer", "look #0 0: 4"),
                                ("5", "apply", "fill #0 1: 5"), ("5", "apply", "fill #0 2: 7")])

    def test_timed_faults_happen_under_any_swarm_configuration(self):
        lines = ("crash by=n2 time=300ms fault=power-loss down=100ms\npause by=n3 time=500ms for=20ms\n"
                 "partition time=600ms cut=n1/n2+n3 for=50ms\npartition time=610ms cut=n2>n1 for=1s\n"
                 'damage by=n1 time=2s fault=disk-full for=10ms\nop command="set a 1"\nop time=3s command="get a"\n')
        for head in "faults none", "seed 2", "seed 3":
            self.plan.write_text(f"octo-plan 2\nnodes 3\n{head}\n{lines}")
            done = self.start(None, "--replay", self.plan, "--strict", "--trace", "-")
            self.assertEqual(done.returncode, 0, done.stderr)
            faults = re.findall(r"^ *\d+ +(\d+)000\.000 (\S+) .* fault +(?!clock|disk-[se])(\S+)", done.stdout, re.M)
            self.assertEqual(faults, [("300", "n2", "power-loss"), ("500", "n3", "pause"),
                                      ("600", "--", "partition-symmetric"), ("610", "--", "partition-symmetric"),
                                      ("2000", "n1", "disk-full")])
            self.assertRegex(done.stdout, r" 400000\.000 n2 .* boot ")

    def test_the_feature_drills_of_released_plans_is_not_stale(self):
        text = 'octo-plan 2\nnodes 3\nfeature what=drills seed=1d21b3c37d1c322e\nop command="set a 1"\n'
        status, run = self.replay(None, "--strict", text=text)
        self.assertEqual((status, run["verdict"], run["acked"]), (0, "ok", 1))


if __name__ == "__main__":
    unittest.main()
