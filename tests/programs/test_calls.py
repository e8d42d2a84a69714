#!/usr/bin/env python3
"""Each family of system calls does the same in the simulator as on the real Linux.

usage: test_calls.py BUILD

The variable FAMILIES may name those that are to run.
"""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from scenario import BUILD, Case

CALLS = BUILD / "tests/linux-calls"


class Calls(Case):
    maxDiff = None

    def test_families(self):
        shutil.copy(CALLS, self.folder / "calls")
        families = subprocess.run([CALLS], capture_output=True, text=True, check=True).stdout.split()
        self.assertGreater(len(families), 10)
        for family in os.environ.get("FAMILIES", "").split() or families:
            with self.subTest(family):
                (self.folder / family).mkdir()
                native = subprocess.run([CALLS, family], cwd=self.folder / family, stdin=subprocess.DEVNULL,
                                        capture_output=True, text=True, check=True).stdout
                self.assertGreater(native.count("\n"), 10)
                self.scenario(check=f"exec $OCTO_FILES/calls {family}", time="100ms")
                for seed in 1, 2, 3:
                    self.assertEqual(self.output(seed=seed), native, f"seed {seed}")
                self.scenario(setup=f"exec $OCTO_FILES/calls {family}", check="true", time="100ms",
                              more="disk:\n  file-system: any\n")
                self.assertEqual(self.output("n1"), native, "on a simulated disk")

    def test_the_sticky_bit_keeps_the_files_of_others(self):
        """A folder of the host's /tmp is the only name there that belongs to another user."""
        with tempfile.TemporaryDirectory(dir="/tmp") as other:
            pathlib.Path(other, "file").touch()
            self.scenario(check=f"cat {other}/file; mkdir /tmp/own; rmdir {other}; mv {other} /tmp/new; "
                                f"mv -T /tmp/own {other}; rmdir /tmp/own", time="100ms")
            self.assertEqual(self.output().count("Operation not permitted\n"), 3)

    def test_a_stack_beyond_the_simulated_one_is_no_crash(self):
        recursion = "exec bash -c 'f() { f; }; f'"
        self.scenario(node=f"ulimit -s unlimited; {recursion}", check="true")
        self.assertIn("grows its first thread's stack beyond 8 MiB", self.run_seed()["why"])
        self.scenario(node=recursion, check="true")
        self.assertIn("dies of SIGSEGV", self.run_seed()["why"])


if __name__ == "__main__":
    unittest.main()
