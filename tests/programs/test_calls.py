#!/usr/bin/env python3
"""Each family of system calls does the same in the simulator as on the real Linux.

usage: test_calls.py BUILD
"""
import shutil
import subprocess
import unittest

from scenario import BUILD, Case

CALLS = BUILD / "tests/linux-calls"


class Calls(Case):
    maxDiff = None

    def test_families(self):
        shutil.copy(CALLS, self.folder / "calls")
        families = subprocess.run([CALLS], capture_output=True, text=True, check=True).stdout.split()
        self.assertGreater(len(families), 10)
        for family in families:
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


if __name__ == "__main__":
    unittest.main()
