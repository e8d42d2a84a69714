#!/usr/bin/env python3
"""Tests that oracles which disagree with each other are a failure of the simulator, not of the kernel.

usage: test_wrong_oracles.py PATH-TO-octo-wrong-oracles [unittest arguments]
"""
import json
import unittest

from harness import FolderCase, execute, take_paths

SIM, = take_paths(1)

REASONS = {"log": "internal error of the simulator: the oracles read n",
           "history": "internal error of the simulator: the oracles find no order"}
SCENARIO = "name: small\nhost: kernel\nnodes: 3\noperations: 30\n"


class Disagreement(FolderCase):
    def setUp(self) -> None:
        (self.home / "small.yaml").write_text(SCENARIO)

    def disagrees(self, wrong: str, *words: object) -> str:
        done = execute(SIM, *words, status=3, cwd=self.home, variables={"WRONG": wrong})
        self.assertIn(REASONS[wrong], done.stdout + done.stderr, words)
        self.assertNotRegex(done.stdout + done.stderr, "broken: |invariant of the kernel")
        return done.stdout

    def test_each_command_exits_with_3(self) -> None:
        small = ["--scenario", "small.yaml"]
        (self.home / "plans").mkdir()
        execute(SIM, *small, "--seed", 1, "--record", "plans/a.plan", status=0, cwd=self.home)
        for wrong in REASONS:
            run = json.loads(self.disagrees(wrong, *small, "--seed", 1, "--json"))
            self.assertEqual((run["verdict"], run["property"], run["signature"]), ("undecided", None, None))
            for words in [], ["--jobs", 2], ["--keep-going"], ["--check-determinism"]:
                self.assertIn("2 undecided", self.disagrees(wrong, *small, "--seeds", "1..2", *words))
            for plans in "plans", "plans/a.plan":
                self.disagrees(wrong, "--replay", plans)
            self.disagrees(wrong, "min", "plans/a.plan", "-o", "small.plan")
            self.disagrees(wrong, "farm", *small, "--seeds", "1..2", "--jobs", 1, "--db", f"{wrong}.db")

    def test_the_run_ends_at_the_crash_that_shows_it(self) -> None:
        """The oracles have stopped, so the checks that ask them could only raise false alarms."""
        (self.home / "crash.plan").write_text(
            "octo-plan 2\nnodes 3\nops 3\nbase calm\nquiet-ns 3000000000\n"
            "crash by=n1 time=2000ms fault=power-loss down=100ms\n" +
            "".join(f'op by=c0 time={time}ms command="del key0"\n' for time in (1000, 1200, 1400)))
        self.assertIn(" 2.0 s of virtual time", self.disagrees("log", "--replay", "crash.plan"))

    def test_a_run_ends_at_the_check_that_shows_it(self) -> None:
        """After a fault-free interval, the operator's checks would ask oracles that have stopped."""
        (self.home / "admin.yaml").write_text(
            "name: admin\nhost: server\nnodes: 3\noperations: 60\nmix: none\n"
            "faults:\n  operator-transfer: on\n  operator-snapshot: on\nschedule:\n  lull: 20%\n")
        self.assertIn("3 undecided", self.disagrees("log", "--scenario", "admin.yaml", "--seeds", "1..3"))


if __name__ == "__main__":
    unittest.main()
