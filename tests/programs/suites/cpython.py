"""Runs tests of one module of CPython's suite, and reports them in the format of `go test -v`.

usage: cpython.py MODULE list | cpython.py MODULE FILE_OF_NAMES
"""
import importlib
import os
import sys
import unittest

from test import support

OUTPUT, RUNNER = os.dup(1), os.getpid()  # Tests replace their standard output, and fork.


def say(text):
    if os.getpid() == RUNNER:
        os.write(OUTPUT, f"\n{text}\n".encode(errors="replace"))


def name_of(test):
    return ".".join(test.id().split(".")[-2:])


def flatten(suite):
    for test in suite:
        yield from flatten(test) if isinstance(test, unittest.TestSuite) else [test]


class Result(unittest.TestResult):
    """A fixture that fails or skips gives its outcome to the tests that it keeps from running."""

    def __init__(self, tests):
        super().__init__()
        self.waiting = dict.fromkeys(tests)
        self.outcome = None

    def startTest(self, test):
        self.waiting.pop(test, None)
        self.outcome = "PASS"
        say(f"=== RUN   {name_of(test)}")

    def stopTest(self, test):
        say(f"--- {self.outcome}: {name_of(test)} (0s)")
        self.outcome = None

    def note(self, source, outcome, text):
        if self.outcome is not None:
            self.outcome = "FAIL" if self.outcome == "FAIL" else outcome
            say(text)
            return
        for test in list(self.waiting):
            if f"({type(test).__module__})" in str(source) or f".{type(test).__name__})" in str(source):
                self.startTest(test)
                self.note(test, outcome, text)
                self.stopTest(test)

    def addError(self, test, err):
        self.note(test, "FAIL", self._exc_info_to_string(err, test))

    addFailure = addError

    def addSubTest(self, test, subtest, err):
        if err is not None:
            self.note(test, "FAIL", f"{subtest}\n{self._exc_info_to_string(err, test)}")

    def addSkip(self, test, reason):
        self.note(test, "SKIP", reason)

    def addUnexpectedSuccess(self, test):
        self.note(test, "FAIL", "unexpected success")


def main(module, chosen):
    support.use_resources = []  # no outside network, and no large files
    support.verbose = 0
    tests = list(flatten(unittest.defaultTestLoader.loadTestsFromModule(importlib.import_module(f"test.{module}"))))
    if chosen == "list":
        say("\n".join(map(name_of, tests)))
        return
    with open(chosen) as file:
        names = set(file.read().split())
    tests = [test for test in tests if name_of(test) in names]
    unittest.TestSuite(tests).run(Result(tests))


if __name__ == "__main__":
    main(*sys.argv[1:])
