#!/usr/bin/env python3
"""Tests real nodes whose settings differ, change at a restart, and are taken back.

usage: test_settings.py octod octoctl [unittest arguments]
"""
import pathlib
import resource
import shutil
import signal
import struct
import tarfile
import time
import unittest

from harness import FolderCase, execute, take_paths
from octo_cluster import Cluster, Failure

OCTOD, OCTOCTL = take_paths(2)
VALUE = b"v" * 900_000
RAISED = ("--request-bytes-max", "8MiB")


def long_command(values):
    return ["MSET", *[word for number in range(values) for word in (f"long{number}", VALUE)]]


class Settings(FolderCase):
    def cluster(self, count=3, flags=()):
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, count))
        cluster.serve(flags=flags)
        cluster.insist(1, "SET", "first", 1)
        return cluster

    @staticmethod
    def restart(cluster, node, *flags):
        cluster.restart(node, *flags)
        cluster.insist(node, "SET", "first", 1)

    @staticmethod
    def catches_up(cluster, node):
        commit = cluster.status(cluster.leader())["commit"]
        cluster.wait(lambda: cluster.status(node)["applied"] >= commit, f"node {node} has caught up")

    def test_a_promise_outlives_its_settings(self):
        def promise(node):
            """Returns that of the newest generation in the vote file (docs/internals/formats.md), in seconds."""
            vote = (cluster.place(node) / "vote").read_bytes()
            return max(struct.unpack_from("<16xQ24xQ", vote, 4096 * slot) for slot in range(4))[1] / 1e9

        cluster = self.cluster(flags=("--lease-drift", "1000", "--election-timeout", "2s"))
        leader = cluster.leader()
        shorter, without = (node for node in cluster.nodes() if node != leader)
        for node in cluster.nodes():
            cluster.end(node)
        began = time.monotonic()
        cluster.start(shorter, flags=("--lease-drift", "1000", "--election-timeout", "250ms"))
        cluster.start(without, flags=("--election-timeout", "250ms"))
        cluster.leader()
        self.assertGreater(time.monotonic() - began, 2)
        cluster.wait(lambda: (promise(shorter), promise(without)) == (0.25, 0), "the old promises are dropped")

    def test_a_higher_limit_waits_for_the_last_node(self):
        cluster = self.cluster()
        for node in (1, 2):
            self.restart(cluster, node, *RAISED)
        for leader in (3, 1):
            cluster.lead(leader)
            for node in cluster.nodes():
                cluster.insist(node, "SET", "first", 1)
                with self.assertRaisesRegex(Failure, "TOOLARGE"):
                    cluster.ask(node, *long_command(2))

        cluster.end(3)  # It then lacks more entries than fit in the longest message that it receives.
        with cluster.client(1) as client:
            client.socket.sendall(client.encode("SET", "piped", VALUE) * 4)
            self.assertEqual([client.receive() for _ in range(4)], [b"OK"] * 4)
        cluster.start(3)
        self.catches_up(cluster, 3)

        self.restart(cluster, 2)  # A limit that is not in force can be taken back.
        for node in (2, 3):
            self.restart(cluster, node, *RAISED)
        cluster.insist(3, *long_command(2))
        for node in cluster.nodes():
            self.catches_up(cluster, node)

    def test_a_node_stores_commands_up_to_its_limit_on_replies(self):
        cluster = self.cluster(flags=("--reply-bytes-max", "8MiB"))
        self.restart(cluster, 1, *RAISED)
        cluster.insist(1, *long_command(2))
        self.catches_up(cluster, 3)
        with self.assertRaisesRegex(Failure, "TOOLARGE"):
            cluster.ask(3, *long_command(2))

    def test_a_lowered_limit_halts_the_node_and_changes_nothing(self):
        def files():
            return {path.name: hash(path.read_bytes()) for name in ("main*", "recovery*", "vote", "commit")
                    for path in cluster.place(1).glob(name)}

        cluster = self.cluster(1, RAISED)
        for values in (2, 6):  # Only the first fits in one read of a boot with the default limit.
            cluster.insist(1, *long_command(values))
            cluster.end(1, signal.SIGTERM)
            before = files()
            said = execute(OCTOD, "--config", cluster.config(1), status=1).stderr
            self.assertIn("request-bytes-max", said)
            self.assertIn(f"a command of {values * len(VALUE) // 1024 + 1}KiB", said)
            self.assertNotIn("damaged", said)
            self.assertEqual(files(), before)
            self.restart(cluster, 1, *RAISED)
            self.assertEqual(cluster.ask(1, "DBSIZE"), 1 + values)

    def test_long_commands_that_release_0_4_0_accepted_above_the_limit(self):
        """Nodes 1 and 2 ran with RAISED while node 3 was down. Their logs have a command of six values that a snapshot
        covers, and after it one of two. That release starts on them with the default limit."""
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home))
        for node in cluster.nodes():
            shutil.rmtree(cluster.place(node))
        with tarfile.open(pathlib.Path(__file__).with_name("long_commands.tar.xz")) as archive:
            archive.extractall(self.home)
        leader = cluster.serve(1, 2)
        self.assertEqual([cluster.insist(1, "GET", key) for key in ("covered5", "live1", "last")], [VALUE, VALUE, b"1"])
        with self.assertRaisesRegex(Failure, "TOOLARGE"):
            cluster.ask(leader, *long_command(2))
        self.assertNotRegex(cluster.log(1) + cluster.log(2), "damage|repair")

        cluster.start(3)  # No message has space for the second command.
        halted = cluster.wait(lambda: [node for node in (1, 2) if cluster.processes[node].poll() == 1], "a halt")[0]
        cluster.processes.pop(halted).wait()
        self.assertRegex(cluster.log(halted), "halted .* a command of .*Set request-bytes-max")

    def test_backup_and_recover_read_long_commands(self):
        cluster = self.cluster(flags=RAISED)
        cluster.insist(1, *long_command(6))
        cluster.insist(1, "SET", "last", 1)
        self.catches_up(cluster, 1)
        for node in cluster.nodes():
            cluster.end(node, signal.SIGTERM)
        cluster.control("backup", cluster.place(1), "-o", self.home / "backup", "--accept-stale")
        cluster.control("recover", cluster.place(1), "-o", self.home / "recovered")
        cluster.config(1).write_text("request-bytes-max: 8MiB\n" + cluster.config(1).read_text())
        for file in ("backup", "recovered"):
            shutil.rmtree(cluster.place(1))
            cluster.control("restore", "--config", cluster.config(1), "--founders", 1, self.home / file)
            cluster.start(1)
            self.assertEqual(cluster.insist(1, "DBSIZE"), 8)
            cluster.end(1)

    def test_a_backup_does_not_wait_for_a_promise(self):
        cluster = self.cluster(1)
        cluster.insist(1, "SET", "brief", 1, "EX", 55)
        cluster.restart(1, "--lease-drift", "1000", "--election-timeout", "60s")
        cluster.wait(lambda: struct.pack("<Q", 60 * 10**9) in (cluster.place(1) / "vote").read_bytes(), "a promise")
        cluster.end(1)
        began = time.monotonic()
        cluster.control("backup", cluster.place(1), "-o", self.home / "backup")
        self.assertLess(time.monotonic() - began, 60)
        shutil.rmtree(cluster.place(1))
        cluster.control("restore", "--config", cluster.config(1), self.home / "backup")
        cluster.start(1)
        self.assertEqual(cluster.insist(1, "GET", "brief"), b"1")  # The skipped time has expired nothing.

    def test_a_backup_without_enough_memory_says_so(self):
        def limited(mebibytes, *words):
            return execute(OCTOCTL, *words, variables={"MALLOC_ARENA_MAX": "1"},
                           preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (mebibytes << 20,) * 2))

        if b"san_init" in pathlib.Path(OCTOCTL).read_bytes():
            self.skipTest("a sanitizer reserves terabytes of address space")
        cluster = self.cluster(1)
        cluster.end(1, signal.SIGTERM)
        fails, works = 0, 2048
        while works - fails > 1:  # The last allocations fail just below the least limit that works.
            limit = (fails + works) // 2
            done = limited(limit, "backup", cluster.place(1), "-o", self.home / f"backup{limit}")
            if done.returncode == 0:
                works = limit
            else:
                fails = limit
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertIn("memory", done.stderr)
        self.assertLess(works, 1400)


if __name__ == "__main__":
    unittest.main()
