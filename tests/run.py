#!/usr/bin/env python3
"""Runs a test script so that nothing it leaves out goes unnoticed.

usage: run.py SCRIPT [ARGUMENT]...

unittest counts a skipped case as a success, and passes when it finds no case at all. Under this runner each skipped
case prints a line, which tools/check counts, and a run without cases fails.
"""
import os
import runpy
import sys
import unittest


class Result(unittest.TextTestResult):
    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        print(f"\nskipped case {test.id().removeprefix('__main__.').replace(' ', '')}: {reason}", flush=True)

    def wasSuccessful(self):
        return super().wasSuccessful() and (self.testsRun > 0 or bool(self.skipped))


if __name__ == "__main__":
    if not __debug__:
        sys.exit("the tests use assert statements: unset PYTHONOPTIMIZE")
    unittest.TextTestRunner.resultclass = Result
    del sys.argv[0]
    sys.path[0] = os.path.dirname(os.path.abspath(sys.argv[0]))
    sys.argv[0] = os.path.abspath(sys.argv[0])
    runpy.run_path(sys.argv[0], run_name="__main__")
