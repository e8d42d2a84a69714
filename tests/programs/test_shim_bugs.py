#!/usr/bin/env python3
"""The real octod, run as a program, shows each bug of tests/bugs/shim/, and passes the same seed without it.

usage: test_shim_bugs.py BUILD [Apply|Hunt]

Hunt needs an optimized build without sanitizers.
"""
# Reads: shim/ vfs/ tools/octod* tests/bugs/shim/
import importlib.machinery
import importlib.util
import json
import shlex
import shutil
import subprocess
import unittest

from scenario import BUILD, EXAMPLES, HERE, TOOLS, Case

OCTOD = "tools/octod.c"
SEEDS = 300

loader = importlib.machinery.SourceFileLoader("octo_bugs", str(HERE.parent.parent / "tools/octo-bugs"))
octo_bugs = importlib.util.module_from_spec(importlib.util.spec_from_loader(loader.name, loader))
loader.exec_module(octo_bugs)
BUGS = [octo_bugs.Bug(path, ("shim/", "vfs/")) for path in sorted((octo_bugs.BUGS / "shim").glob("*.bug"))]


class Apply(Case):
    def test_every_bug_applies(self):
        self.assertTrue(BUGS)
        for bug in BUGS:
            self.assertTrue(bug.apply(self.folder))

    def test_the_bugs_of_the_kernel_and_the_server_apply_too(self):
        """Only a long stage of tools/check hunts them."""
        for bug in octo_bugs.load(None):
            self.assertTrue(bug.changed(), bug.name)


class Hunt(Case):
    def last_run(self, octod, bug, seeds):
        """Programs find octod beside the simulator."""
        for program in TOOLS / "octo-sim", TOOLS / "octoctl":
            shutil.copy(program, self.folder)
        shutil.copy(octod, self.folder / "octod")
        done = subprocess.run([self.folder / "octo-sim", *shlex.split(bug.head["flags"]), "--seeds", seeds, "--json"],
                              cwd=EXAMPLES / "octod/features", capture_output=True, text=True)
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout.splitlines()[-2])

    def test_every_bug_is_caught(self):
        self.needs("python3", module="redis")
        build = octo_bugs.Build(BUILD)
        build.prepare({OCTOD})
        for bug in BUGS:
            with self.subTest(bug.name):
                run = self.last_run(build.bug_program(bug, OCTOD), bug, f"1..{SEEDS}")
                self.assertIn(run["property"], bug.catch, run["why"])
                control = self.last_run(build.clean_program(OCTOD), bug, "{0}..{0}".format(run["seed"]))
                self.assertEqual(control["verdict"], "ok", control["why"])
                print(f"{bug.name}: seed {run['seed']}: {run['why']}", flush=True)


if __name__ == "__main__":
    unittest.main()
