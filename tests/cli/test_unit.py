#!/usr/bin/env python3
"""Tests octod.service: systemd takes it, it shuts a node in, and a node can live there.

usage: test_unit.py octod.service octod octoctl [unittest arguments]

Skipped (status 77) where systemd-analyze or strace is missing.
"""
import functools
import pathlib
import re
import shutil
import signal
import sys
import unittest

from harness import FolderCase, execute, free_ports, take_paths
from octo_cluster import Cluster

UNIT, OCTOD, OCTOCTL = take_paths(3)
SUPERVISOR = pathlib.Path(__file__).resolve().parents[2] / "sim/octo/server/host/supervisor.c"
MOST_EXPOSED = 15  # of 100, as `systemd-analyze security` counts
analyze = functools.partial(execute, "systemd-analyze", "--no-pager")


def calls_of(group, seen=()):
    """The system calls of a group of systemd's, its groups expanded."""
    calls = set()
    for word in analyze("syscall-filter", group).stdout.split("\n")[1:]:
        word = word.strip()
        if word.startswith("@") and word not in seen:
            calls |= calls_of(word, (*seen, word))
        elif word and not word.startswith("#"):
            calls.add(word)
    return calls


class Unit(FolderCase):
    def setUp(self):
        self.text = pathlib.Path(UNIT).read_text()
        self.unit = self.home / "octod.service"
        self.unit.write_text(re.sub(r"(?m)^(ExecStart=)\S+", rf"\g<1>{OCTOD}", self.text))

    def test_systemd_takes_it(self):
        done = analyze("verify", "--man=no", self.unit)
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))
        done = analyze("security", "--offline=true", f"--threshold={MOST_EXPOSED}", self.unit)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_simulator_restarts_as_it_does(self):
        settings = dict(re.findall(r"(?m)^(\w+)=(.*)$", self.text))
        self.assertEqual(settings["Restart"], "on-failure")
        self.assertFalse({"SuccessExitStatus", "RestartForceExitStatus"} & settings.keys())
        simulated = re.search(r"#define UNIT_NOT_RESTARTED (.*)", SUPERVISOR.read_text())[1]
        self.assertEqual(set(re.findall(r"<< (\d+)", simulated)), {"0", *settings["RestartPreventExitStatus"].split()})

    def test_a_node_needs_no_system_call_that_is_refused(self):
        allowed = calls_of("@system-service") - calls_of("@privileged") - calls_of("@resources")
        self.assertGreater(len(allowed), 100)
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 1, f"metrics-listen: {free_ports(1)[0]}\n"))
        trace = self.home / "trace"
        cluster.octod = self.home / "traced"
        # A sanitizer's search for leaks wants to trace the process itself.
        cluster.octod.write_text("#!/bin/sh\nexport ASAN_OPTIONS=abort_on_error=1:detect_leaks=0\n"
                                 f"exec strace -D -f -qq -o {trace} {OCTOD} \"$@\"\n")
        cluster.octod.chmod(0o755)
        cluster.serve()
        with cluster.client(1) as client:
            for key in range(50):
                client("SET", f"key{key}", "x" * 1000)
        cluster.control("snapshot", self.home / "n1")
        self.assertEqual(cluster.end(1, signal.SIGTERM), 0)
        made = set(re.findall(r"(?m)^\d+ +([a-z0-9_]+)\(", trace.read_text()))
        self.assertIn("fdatasync", made)
        self.assertEqual(made - allowed - {"execve"}, set())
        families = set(re.search(r"(?m)^RestrictAddressFamilies=(.*)", self.text)[1].split())
        self.assertLessEqual(set(re.findall(r" socket\((AF_\w+)", trace.read_text())), families)


if __name__ == "__main__":
    if not shutil.which("systemd-analyze") or not shutil.which("strace"):
        print("systemd-analyze or strace is not installed")
        sys.exit(77)
    unittest.main()
