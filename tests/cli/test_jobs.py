#!/usr/bin/env python3
"""A search with --jobs gives the output and the status of one job.

usage: test_jobs.py OCTO_SIM OWN_MACHINE [unittest arguments]
"""
import pathlib
import re
import resource
import signal
import unittest

from harness import FolderCase, execute, take_paths, wait_for

SIM, OWN = take_paths(2)
SMALL = "--nodes", 1, "--ops", 20
LAST = 2**64 - 1
# UBSan aborts before a store to a null pointer.
NULL_STORE = signal.SIGABRT if b"__asan_init" in pathlib.Path(OWN).read_bytes() else signal.SIGSEGV
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


class Jobs(FolderCase):
    def alike(self, program, *words, jobs=3, **variables):
        """Returns the status and the output of both."""
        one, many = (execute(program, *words, "--counters", "--jobs", count, variables=variables) for count in (1, jobs))
        self.assertEqual(one.returncode, many.returncode, many.stderr)
        for pair in zip(one.stdout.splitlines(), many.stdout.splitlines(), strict=True):
            if not re.match("  (wall time|.* per second) ", pair[0]):
                self.assertEqual(*(re.sub(r'"(wall|cpu)_ns":\d+', "", line) for line in pair))
        return one.returncode, one.stdout

    def test_ranges(self):
        for first, last, jobs in (1, 70, 2), (0, 20, 3), (7, 7, 4), (15, 17, 8), (LAST - 4, LAST, 2):
            with self.subTest(first=first, last=last):
                status, text = self.alike(SIM, "--seeds", f"{first}..{last}", *SMALL, "--json", jobs=jobs)
                self.assertEqual((status, len(text.splitlines())), (0, last - first + 2))

    def test_the_first_failure_ends_the_search(self):
        (self.home / "rare.yaml").write_text("require:\n  pause: ..0\n")
        words = self.home / "rare.yaml", "--seeds", "1..40", *SMALL
        status, text = self.alike(SIM, *words)
        self.assertEqual((status, text.count(": broken: ")), (1, 1))
        self.assertGreater(self.alike(SIM, *words, "--keep-going")[1].count(": broken: "), 1)

    def test_a_crash_in_a_callback_is_explained(self):
        words = OWN, "--seeds", "1..4", *SMALL
        self.assertEqual(self.alike(*words, "--json")[0], 0)
        self.assertEqual(self.alike(*words, OWN_FAULT="segfault")[0], -NULL_STORE)
        status, text = self.alike(*words, "--keep-going", OWN_FAULT="segfault")
        self.assertEqual(status, 1)
        self.assertIn("seeds 1..4: 4 runs", text)

    def test_workers_run_beside_each_other_and_end_with_the_search(self):
        search = self.spawn(SIM, "--seeds", "1..100000", "--jobs", 2, *SMALL)

        def workers():
            with open(f"/proc/{search.pid}/task/{search.pid}/children") as file:
                found = file.read().split()
            return len(found) == 2 and found

        def has_ended(worker):
            try:
                with open(f"/proc/{worker}/stat") as file:
                    return ") Z " in file.read()
            except OSError:
                return True
        started = wait_for(workers, "two workers")
        search.send_signal(signal.SIGTERM)
        self.assertIn("interrupted in seed", search.communicate()[0])
        wait_for(lambda: all(map(has_ended, started)), "the end of the workers")

    def test_bad_usage(self):
        for words, said in ((["--seed", 1, "--jobs", 2], "--jobs is for a range"), (["--jobs", 0], "1 to 256"),
                            (["--seeds", "1..2", "--jobs", 2, "--check-determinism"], "cannot be combined")):
            self.assertIn(said, execute(SIM, *words, status=2).stderr)


if __name__ == "__main__":
    unittest.main()
