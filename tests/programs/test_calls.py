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

    def test_the_limit_on_the_stack(self):
        def run(limit, depth):
            self.scenario(node=f"ulimit -s {limit}; $OCTO_FILES/calls stack {depth}; exec sleep 9", check="true",
                          time="100ms")
            return self.run_seed()

        shutil.copy(CALLS, self.folder / "calls")
        for limit, depth in (256, 128), (256, 300), (8192, 9000), (20000, 19000), (20000, 21000):
            native = subprocess.run(["sh", "-c", f"ulimit -c 0; ulimit -s {limit}; exec {CALLS} stack {depth}"])
            self.assertEqual(native.returncode, 0 if depth < limit else -11)
            self.assertEqual(run(limit, depth)["verdict"], "ok" if depth < limit else "broken")
        self.assertIn("grows the stack of its first thread that far", run("unlimited", 70000)["why"])


if __name__ == "__main__":
    unittest.main()
