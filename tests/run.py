#!/usr/bin/env python3
"""Runs a test script so that nothing it leaves out goes unnoticed.

usage: run.py SCRIPT [ARGUMENT]...

unittest counts a skipped case as a success, and passes when it finds no case at all. Under this runner each skipped
case prints a line, which tools/check counts, and a run without cases fails. An exception that ends a
thread fails the run too; Python itself only prints it. If a case fails and has a method explain(error), the runner
calls it before the case cleans up. SIGTERM, which Meson sends to a test that hangs, prints the stack of each thread.
"""
import faulthandler
import os
import runpy
import signal
import sys
import threading
import traceback
import unittest

FAILED_THREADS = []


def explain(test, failure):
    if failure is not None and hasattr(test, "explain"):
        try:
            test.explain(failure[1])
        except Exception:  # The case must still clean up.
            traceback.print_exc()


class Result(unittest.TextTestResult):
    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        print(f"\nskipped case {test.id().removeprefix('__main__.').replace(' ', '')}: {reason}", flush=True)

    def addError(self, test, err):
        super().addError(test, err)
        explain(test, err)

    def addFailure(self, test, err):
        super().addFailure(test, err)
        explain(test, err)

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        explain(test, err)

    def wasSuccessful(self):
        return super().wasSuccessful() and (self.testsRun > 0 or bool(self.skipped))


def on_thread_failure(failure):
    FAILED_THREADS.append(repr(failure.exc_value))
    threading.__excepthook__(failure)


if __name__ == "__main__":
    if not __debug__:
        sys.exit("the tests use assert statements: unset PYTHONOPTIMIZE")
    unittest.TextTestRunner.resultclass = Result
    os.environ["OCTO_DATE"] = "2026-01-01"  # No run of an existing test depends on the day.
    os.environ["OCTO_PROGRESS"] = "off"  # No output depends on the speed of the computer.
    del sys.argv[0]
    sys.path[0] = os.path.dirname(os.path.abspath(sys.argv[0]))
    sys.argv[0] = os.path.abspath(sys.argv[0])
    faulthandler.register(signal.SIGTERM, chain=True)
    threading.excepthook = on_thread_failure
    try:
        runpy.run_path(sys.argv[0], run_name="__main__")
    finally:
        if FAILED_THREADS:
            sys.exit(f"a thread of the test failed: {FAILED_THREADS[0]}")
