#!/usr/bin/env python3
"""Tests octoctl recover on real nodes that have lost acknowledged entries.

usage: test_recover.py octod octoctl [unittest arguments]
"""
import os
import pathlib
import shutil
import signal
import unittest

from harness import FolderCase, execute, take_paths
from octo_cluster import Cluster

OCTOD, OCTOCTL = take_paths(2)
KEYS = ("a", "b", "c", "d")
SECTOR = 4096


def value_of(key: str) -> bytes:
    return f"the value of {key}".encode()


def logs(directory: pathlib.Path) -> list[pathlib.Path]:
    return [*directory.glob("main-*"), *directory.glob("recovery-*")]


def logs_delete(directory: pathlib.Path) -> None:
    for file in logs(directory):
        file.unlink()


def byte_flip(file: pathlib.Path, offset: int) -> None:
    with file.open("r+b") as stream:
        stream.seek(offset)
        byte = stream.read(1)[0]
        stream.seek(offset)
        stream.write(bytes([byte ^ 1]))


def entry_damage(directory: pathlib.Path, key: str) -> None:
    """Damages the entry that sets the key, in both log copies."""
    found = [(file, at) for file in logs(directory) if (at := file.read_bytes().find(value_of(key))) >= 0]
    assert len(found) == 2, found
    for file, at in found:
        byte_flip(file, at)


def end_erase(directory: pathlib.Path, key: str) -> None:
    """Puts zeros into both log copies, from the sector with the entry that sets the key."""
    for file in logs(directory):
        content = file.read_bytes()
        if (at := content.find(value_of(key))) >= 0:
            file.write_bytes(content[:at // SECTOR * SECTOR].ljust(len(content), b"\0"))


def files_of(directory: pathlib.Path) -> dict[str, tuple[int, int]]:
    return {file.name: (file.stat().st_size, file.stat().st_mtime_ns) for file in directory.iterdir()}


class Recover(FolderCase):
    def stopped(self, snapshots_after: str, count: int = 1, how: signal.Signals = signal.SIGKILL) -> Cluster:
        """Sets all KEYS. Each node takes a snapshot after the keys in `snapshots_after`."""
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, count))
        leader = cluster.serve()
        for key in KEYS:
            cluster.ask(leader, "SET", key, value_of(key))
            if key in snapshots_after:
                cluster.control("snapshot", *map(cluster.place, cluster.nodes()))
        last = cluster.status(leader)["last"]
        cluster.wait(lambda: all(cluster.status(node)["durable"] >= last for node in cluster.nodes()), "replication")
        for node in cluster.nodes():
            cluster.end(node, how)
        return cluster

    def refusal(self, *words: object) -> str:
        done = execute(OCTOCTL, *words, "-o", self.home / "left", status=1)
        self.assertEqual(list(self.home.glob("left*")), [])
        self.assertRegex(done.stderr, r"\Aoctoctl \w+: [^\n]+\n\Z")
        return done.stderr

    def assert_recovers(self, cluster: Cluster, loss: str, keys: str) -> str:
        """Recovers all nodes with consent, and restores the result on node 1. Returns the report."""
        places = [cluster.place(node) for node in cluster.nodes()]
        before = list(map(files_of, places))
        self.assertRegex(self.refusal("recover", *places), rf"{loss}.* --accept-loss\. That keeps the state of \d{{4}}-")
        report = cluster.control("recover", *places, "-o", self.home / "left", "--accept-loss")
        self.assertRegex(report, loss)
        self.assertEqual(list(map(files_of, places)), before)
        self.assertEqual(list(self.home.glob("left.*")), [])
        shutil.rmtree(cluster.place(1))
        cluster.control("restore", "--config", cluster.config(1), self.home / "left", "--founders", 1)
        cluster.start(1)
        cluster.insist(1, "SET", "new", 1)
        self.assertEqual({key: cluster.ask(1, "GET", key) for key in KEYS},
                         {key: value_of(key) if key in keys else None for key in KEYS})
        return report

    def test_the_only_node_has_no_logs(self) -> None:
        cluster = self.stopped(snapshots_after="b")
        logs_delete(cluster.place(1))
        cluster.start(1)
        cluster.wait(lambda: "octoctl recover" in cluster.log(1), "the advice in the log")
        cluster.end(1)
        self.assertIn("octoctl recover", execute(OCTOCTL, "wal", "explain", cluster.place(1), status=1).stdout)
        self.assertIn("octoctl recover", self.refusal("backup", cluster.place(1)))
        self.assert_recovers(cluster, "node 1 has lost an unknown number of entries", keys="ab")

    def test_the_logs_are_cut_short(self) -> None:
        cluster = self.stopped(snapshots_after="a")
        (cluster.place(1) / "commit").unlink(missing_ok=True)
        size = min(logs(cluster.place(1))).read_bytes().index(value_of("c")) // SECTOR * SECTOR
        for file in logs(cluster.place(1)):
            os.truncate(file, size)
        cluster.start(1)
        cluster.wait(lambda: "octoctl recover" in cluster.log(1), "the advice in the log")
        cluster.end(1)
        self.assert_recovers(cluster, "node 1 has lost an unknown number of entries", keys="ab")

    def test_the_file_commit_names_an_entry_that_the_logs_lack(self) -> None:
        cluster = self.stopped(snapshots_after="a", how=signal.SIGTERM)
        end_erase(cluster.place(1), "c")
        self.assertIn("octoctl recover", execute(OCTOCTL, "wal", "explain", cluster.place(1), status=1).stdout)
        self.assertIn("octoctl recover", self.refusal("backup", cluster.place(1)))
        cluster.start(1)
        cluster.wait(lambda: "octoctl recover" in cluster.log(1), "the advice in the log")
        cluster.end(1)
        self.assert_recovers(cluster, "node 1 has lost an unknown number of entries", keys="ab")

    def test_a_member_gets_the_lost_end_from_its_peers(self) -> None:
        cluster = self.stopped(snapshots_after="", count=3, how=signal.SIGTERM)
        for file in logs(cluster.place(1)):
            os.truncate(file, 3 * SECTOR)
        self.assertIn("cut short", execute(OCTOCTL, "wal", "verify", cluster.place(1), status=1).stdout)
        cluster.serve()
        self.assertEqual(cluster.insist(1, "GET", "d"), value_of("d"))
        self.assertIn("recovering", cluster.log(1))
        cluster.end(2)
        cluster.insist(1, "SET", "e", 1)

    def test_entries_before_the_damage_are_kept(self) -> None:
        cluster = self.stopped(snapshots_after="a")
        entry_damage(cluster.place(1), "c")
        self.assert_recovers(cluster, r"node 1 has lost entries up to \d+ \(term 1\)", keys="ab")

    def test_the_previous_snapshot_replaces_a_damaged_one(self) -> None:
        cluster = self.stopped(snapshots_after="ac")
        byte_flip(max(cluster.place(1).glob("snapshot-*")), 100)
        logs_delete(cluster.place(1))
        self.assert_recovers(cluster, "an unknown number", keys="a")

    def test_without_a_snapshot(self) -> None:
        cluster = self.stopped(snapshots_after="")
        self.assertIn("start them", self.refusal("recover", cluster.place(1), "--accept-loss"))
        empty = self.home / "empty"
        shutil.copytree(cluster.place(1), empty, ignore=shutil.ignore_patterns("main-*", "recovery-*", "control"))
        for flags in ((), ("--accept-loss",)):
            self.assertRegex(self.refusal("recover", empty, *flags), "nothing is left.*Restore an earlier backup")
        entry_damage(cluster.place(1), "c")
        self.assert_recovers(cluster, "entries up to", keys="ab")

    def test_all_survivors_lack_entries(self) -> None:
        cluster = self.stopped(snapshots_after="", count=3)
        places = [cluster.place(node) for node in cluster.nodes()]
        logs_delete(places[0])
        self.assertIn("start them", self.refusal("recover", *places, "--accept-loss"))
        entry_damage(places[1], "c")
        entry_damage(places[2], "b")
        report = self.assert_recovers(cluster, "node 1 has lost an unknown number", keys="ab")
        self.assertRegex(report, r"node 1, nothing is left\n.*node 2, up to entry .*, taken\n.*node 3, up to entry")

    def test_a_backup_has_the_lost_entries(self) -> None:
        cluster = self.stopped(snapshots_after="")
        whole = self.home / "whole"
        cluster.control("backup", cluster.place(1), "-o", whole)
        entry_damage(cluster.place(1), "c")
        report = cluster.control("recover", cluster.place(1), whole, "-o", self.home / "left")
        self.assertNotIn("has lost", report)
        self.assertEqual((self.home / "left").read_bytes(), whole.read_bytes())

    def assert_outdates(self, cluster: Cluster, older: pathlib.Path) -> None:
        """The only node takes further writes and loses its logs. Its snapshot must win over the backup."""
        cluster.serve()
        for number in range(10):
            cluster.ask(1, "SET", "later", number)
        cluster.control("snapshot", cluster.place(1))
        cluster.end(1)
        self.assertIn("start them", self.refusal("recover", older, cluster.place(1)))
        logs_delete(cluster.place(1))
        for places in ((cluster.place(1), older), (older, cluster.place(1))):
            self.assertIn("--accept-loss", self.refusal("recover", *places))
            report = cluster.control("recover", *places, "-o", self.home / "saved", "--accept-loss")
            self.assertRegex(report, r"/n1: node 1, .*, taken\n")
        for file in cluster.place(1).glob("snapshot-*"):
            file.unlink()
        self.assertIn("--accept-loss", self.refusal("recover", cluster.place(1), older))

    def test_an_older_backup_hides_no_loss(self) -> None:
        cluster = self.stopped(snapshots_after="")
        self.assertIn("(term 1)", cluster.control("backup", cluster.place(1), "-o", self.home / "older"))
        self.assert_outdates(cluster, self.home / "older")

    def test_an_older_backup_with_a_later_term_hides_no_loss(self) -> None:
        """Releases up to 0.7.0 let the copy of a single voter elect itself, often twice."""
        cluster = self.stopped(snapshots_after="")
        shutil.copytree(cluster.place(1), self.home / "original", ignore=shutil.ignore_patterns("control"))
        for _ in range(2):
            cluster.serve()
            cluster.end(1)
        self.assertIn("(term 3)", cluster.control("backup", cluster.place(1), "-o", self.home / "older"))
        shutil.rmtree(cluster.place(1))
        (self.home / "original").rename(cluster.place(1))
        self.assert_outdates(cluster, self.home / "older")


if __name__ == "__main__":
    unittest.main()
