#!/usr/bin/env python3
"""Users' engines with files, record logs and foreign libraries: right ones pass, and wrong ones are caught.

usage: test_engine_disks.py DISK_ENGINE FOREIGN_ENGINE [SQLITE SQLITE_OFF [CASE]...]
"""
import json
import pathlib
import re
import subprocess
import sys
import unittest

from harness import FolderCase, execute

DISK, FOREIGN, SQLITE, SQLITE_OFF = ([pathlib.Path(word).resolve() for word in sys.argv[1:5]] + [None] * 2)[:4]
POWER = pathlib.Path(__file__).resolve().parents[2] / "examples/engines/sqlite-power.yaml"
SYNC_ERRORS = "name: errors\nsummary: syncs fail\nmix: none\nfaults:\n  disk-sync-error: 20%\n  power-loss: on\n"
FULL = "name: full\nsummary: full\nmix: none\nsteps:\n  - at 90ms fill disk of n1 for 200ms\n"
PLAN = """octo-plan 2
nodes 1
faults all
quiet-ns 1000000000
{header}
crash-at-io by=n1 life=1 what=dirsync path=data nth=2 how=before down=1ms
file-kept by=n1 life=1 what=rename path=data/new nth=1 how=whole
{line}
"""


class Case(FolderCase):
    def sim(self, program, *words, status=0, **variables):
        return execute(program, *words, stderr=subprocess.STDOUT, cwd=self.home, variables=variables,
                       status=status).stdout

    def last(self, program, *words, **variables):
        """The summary of runs that all pass."""
        return json.loads(self.sim(program, *words, "--json", **variables).splitlines()[-1])

    def failure(self, program, *words, **variables):
        lines = self.sim(program, *words, "--json", status=1, **variables).splitlines()
        return next(run for run in map(json.loads, lines) if run.get("verdict") == "broken")

    def saved(self, name, text):
        (self.home / name).write_text(text)
        return f"./{name}"


class Disks(Case):
    def test_right_stores_pass(self):
        self.assertGreater(self.last(DISK, "--seeds", "1..30", STORE="records")["faults"]["disk-sector-lost"], 0)
        faults = self.last(DISK, "--seeds", "1..60", STORE="replace")["faults"]
        for name in ("crash-at-io", "disk-sector-lost", "disk-entry-lost", "disk-write-error", "disk-sync-error",
                     "disk-no-space", "disk-stall"):
            self.assertGreater(faults[name], 0, name)

    def test_runs_repeat_and_replay(self):
        for store in ("records", "replace"):
            self.sim(DISK, "--seeds", "1..3", "--faults", "all", "--check-determinism", STORE=store)

    def test_record_is_not_durable_before_its_wake(self):
        self.assertEqual(self.failure(DISK, "--seeds", "1..60", STORE="records-early")["property"], "durable-ack")

    def test_sync_misses_a_write_in_flight(self):
        self.assertIn("intact", self.failure(DISK, "--seeds", "1..60", STORE="replace-hasty")["why"])

    def test_second_sync_does_not_save_the_data(self):
        words = ("--scenario", self.saved("errors.yaml", SYNC_ERRORS), "--seeds", "1..20")
        self.assertIn("intact", self.failure(DISK, *words, STORE="replace-retry")["why"])
        self.sim(DISK, *words, STORE="replace")

    def test_failed_sync_writes_some_pages_and_evicts_the_others_later(self):
        words = ("--scenario", self.saved("errors.yaml", SYNC_ERRORS), "--seeds", "1..60")
        self.assertIn("not-evicted-later", self.failure(DISK, *words, STORE="probe-pages")["why"])

    def test_error_comes_late_if_that_is_claimed(self):
        words = ("--scenario", self.saved("errors.yaml", SYNC_ERRORS))
        seed = str(self.failure(DISK, *words, "--seeds", "1..60", STORE="replace-late")["seed"])
        report = self.sim(DISK, "min", *words, "--seed", seed, "--same-seed", "--jobs", "1", STORE="replace-late")
        self.assertRegex(report, r"\nfile-fault by=n\d life=\d+ what=late-error path=data/new")

    def test_full_disk_gives_short_writes_and_refuses_holes(self):
        for profile in ("posix", "ext4", "btrfs"):
            words = ("--scenario", self.saved("full.yaml", FULL), "--seeds", "1..5", "--file-system", profile)
            self.assertIn("all-or-nothing", self.failure(DISK, *words, STORE="probe-append")["why"])
            self.assertIn("has-space", self.failure(DISK, *words, STORE="probe-hole")["why"])
            if profile != "btrfs":
                self.assertGreater(self.last(DISK, *words, STORE="probe-reserved")["faults"]["disk-no-space"], 0)

    def test_limit_of_unsynced_changes_is_reported(self):
        words = ("--faults", "none", "--ops", "1")
        self.assertNotIn("warning", self.sim(DISK, "--seed", "1", *words, STORE="probe-large"))
        words += ("--nodes", "15")
        for seeds in (("--seed", "1"), ("--seeds", "1..2")):
            self.assertRegex(self.sim(DISK, *seeds, *words, STORE="probe-large"), "warning: .* made durable")
        self.assertTrue(self.last(DISK, "--seed", "1", *words, STORE="probe-large")["written_back"])

    def test_only_an_empty_directory_is_removed(self):
        self.sim(DISK, "--seed", "1", "--faults", "none", "--ops", "1", STORE="probe-names")

    def test_story_tells_failed_calls_as_such(self):
        self.assertIn("starts; creates file, fails to rename missing to other (ENOENT), fails to create file (EEXIST)",
                      self.sim(DISK, "min", "--seed", "1", "--faults", "none", "--jobs", "1", STORE="probe-failing"))

    def test_profile_decides_and_only_claimed_faults_occur(self):
        store = {"STORE": "replace-unsynced"}
        self.failure(DISK, "--seeds", "1..30", **store)
        self.assertIn("--file-system sqlite",
                      self.failure(DISK, "--seeds", "1..30", "--file-system", "sqlite", **store)["replay"])
        faults = self.last(DISK, "--seeds", "1..30", "--file-system", "prefix", **store)["faults"]
        self.assertGreater(faults["crash-at-io"], 0)
        for name in ("disk-read-error", "disk-write-error", "disk-sync-error", "disk-no-space", "disk-sector-garbage"):
            self.assertEqual(faults[name], 0, name)
        scenario = self.saved("prefix.yaml", "name: prefix\nsummary: prefix\ndisk:\n  file-system: prefix\n")
        self.sim(DISK, "--scenario", scenario, "--seeds", "1..30", **store)
        self.failure(DISK, "--scenario", scenario, "--seeds", "1..30", "--file-system", "posix", **store)

    def test_unknown_profile_is_refused(self):
        for words in (["--file-system", "zfs"], ["min", "--file-system", "zfs"],
                      ["--scenario", self.saved("a.yaml", "name: a\nsummary: a\ndisk:\n  file-system: zfs\n")],
                      ["--replay", self.saved("a.plan", "octo-plan 2\nfile-system zfs\n")]):
            self.assertIn("posix, sqlite, ext4 or prefix", self.sim(DISK, *words, status=2))

    def test_plan_chooses_what_survives(self):
        write = "file-kept by=n1 life=1 what=write path=data/count nth=1 how="
        for header, line, status, outcome in (
                ("", "", 1, "disk-sector-lost"), ("", write + "whole", 0, "kept"),
                ("", write + "zeros", 1, "disk-size-wrong"), ("", write + "garbage seed=1", 1, "disk-sector-garbage"),
                ("file-system ext4", "", 0, "kept")):
            plan = self.saved("a.plan", PLAN.format(header=header, line=line))
            trace = self.sim(DISK, "--replay", plan, "--strict", "--trace", "-", status=status,
                             STORE="replace-unsynced")
            self.assertRegex(trace, outcome + " +write data/count offset=0 length=800")


class Libraries(Case):
    def test_library_uses_the_node(self):
        self.assertGreater(self.last(FOREIGN, "--seeds", "1..10")["restarts"], 0)

    def test_traces_and_recordings_use_the_real_heap(self):
        self.sim(FOREIGN, "--seeds", "1..2", "--faults", "all", "--check-determinism")
        self.sim(FOREIGN, "--seed", "1", "--html", "run.html", "--record", "run.plan")

    def test_leak_is_found(self):
        self.assertIn("leaks memory", self.failure(FOREIGN, "--seed", "1", MISTAKE="leak")["why"])

    def test_real_files_are_named(self):
        self.assertNotIn("warning", self.sim(FOREIGN, "--seed", "1", "--trace", "run.trace", "--record", "run.plan"))
        for seeds in (("--seed", "1"), ("--seeds", "1..2")):
            self.assertRegex(self.sim(FOREIGN, *seeds, MISTAKE="files"), "warning: .*real disk.*: open, fopen, write")
        calls = self.last(FOREIGN, "--seed", "1", MISTAKE="files")["real_calls"]
        self.assertEqual(calls, "open, fopen, write or pwrite")

    def test_thread_is_refused_by_name(self):
        for name in ("pthread", "thrd"):
            self.assertIn(f"calls {name}_create", self.failure(FOREIGN, "--seed", "1", MISTAKE=name)["why"])

    def test_other_calls_show_as_nondeterminism(self):
        self.assertIn("not deterministic",
                      self.sim(FOREIGN, "--seed", "1", "--check-determinism", status=3, MISTAKE="pid"))


@unittest.skipIf(SQLITE is None, "libsqlite3.a is not installed")
class Sqlite(Case):
    def test_full_survives(self):
        faults = self.last(SQLITE, "--scenario", POWER, "--seeds", "1..15")["faults"]
        self.assertGreater(faults["crash-at-io"], 500)
        for name in ("disk-sector-lost", "disk-sector-torn", "disk-sector-garbage", "disk-entry-lost"):
            self.assertGreater(faults[name], 0, name)
        self.sim(SQLITE, "--seeds", "1..10")
        self.sim(SQLITE, "--seed", "1", "--faults", "all", "--ops", "30", "--check-determinism")

    def test_full_needs_powersafe_overwrite(self):
        self.failure(SQLITE, "--scenario", POWER, "--seeds", "1..30", "--file-system", "posix")

    def test_off_is_caught_and_minimized(self):
        seed = self.failure(SQLITE_OFF, "--seeds", "1..30")["seed"]
        report = self.sim(SQLITE_OFF, "min", "--seed", str(seed), "--jobs", "1", "--for", "0", "-o", "off.plan")
        plan = (self.home / "off.plan").read_text()
        self.assertLessEqual(len(re.findall(r"^(op|crash\S*|file-kept|file-lost) ", plan, re.M)), 8)
        self.assertRegex(report, r"(?s)writes db.*loses power.*loses the .* of db.*, because .* not synced before")
        self.sim(SQLITE_OFF, "--replay", "off.plan", status=1)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[5:])
