#!/usr/bin/env python3
"""Tests what three real octod processes make of real disks, and of disks with faults.

usage: test_disk.py BUILD [unittest arguments]
"""
import os
import pathlib
import resource
import shutil
import signal
import sys
import tarfile
import tempfile
import time
import unittest

import bounds
from rig import RECOVERY_SECONDS, ROOT, Client, Failure, FolderCase, Machine, Programs, execute

PROGRAMS = Programs.given()
RELEASED = ROOT / "tests/released/1b6dbea-cluster.tar.xz"
UNREADABLE, STALE = False, True
SECTOR = 4096


class Disk(FolderCase):
    def setUp(self):
        self.disks = {node: Machine(self.home / f"machine{node}") for node in (1, 2, 3)}
        self.cluster = self.enterContext(
            PROGRAMS.cluster(self.home, environment=lambda node: self.disks[node].environment(PROGRAMS)))

    def file(self, node, name):
        """A file of the node, as its faults name it: whatever it is called later."""
        return (self.home / f"n{node}" / name).stat().st_ino

    def stop_all(self):
        for node in self.cluster.nodes():
            self.assertEqual(self.cluster.end(node, signal.SIGTERM), 0, self.cluster.log(node))

    def extract_released(self):
        """The directories that commit 1b6dbea left: a snapshot at 180, a log to 241 behind it."""
        for node in self.cluster.nodes():
            shutil.rmtree(self.home / f"n{node}")
        with tarfile.open(RELEASED) as samples:
            samples.extractall(self.home)

    def write(self, count, size=20, begin=0):
        """So many values, one by one, each of them acknowledged."""
        with self.cluster.client(self.cluster.leader()) as client:
            for number in range(begin, begin + count):
                client("SET", f"key:{number}", f"{number}:".ljust(size, "."))

    def write_and_stop(self):
        """A cluster that is down, and an index that its first node had acknowledged. It may have one
        more, since sessions end when nobody uses them."""
        self.cluster.start()
        self.write(50)
        self.assert_whole(1)
        last = self.cluster.status(1)["durable"]
        self.stop_all()
        return last

    def assert_holds(self, node, count, size=20):
        with self.cluster.client(node) as client:
            self.assertEqual(client("MGET", *(f"key:{number}" for number in range(count))),
                             [f"{number}:".ljust(size, ".").encode() for number in range(count)])

    def begin_alone(self, node):
        """Starts one node of a cluster that is down: what it has then is its own."""
        self.cluster.start(node)
        def ready():
            status = self.cluster.status(node)
            return status if status["role"] not in ("starting", "halted") else None
        return self.cluster.wait(ready, "a node that has read its disk")

    def assert_whole(self, node):
        """The node lacks nothing any more that was acknowledged."""
        cluster = self.cluster
        def whole():
            status, leader = cluster.status(node), cluster.status(cluster.leader())
            return status["lost_below"] == 0 and status["applied"] == leader["applied"]
        cluster.wait(whole, "a node that is whole again")


class Restart(Disk):
    def test_all_of_many_segments(self):
        """Thousands of acknowledged writes, and a clean restart of all nodes."""
        cluster, count, value = self.cluster, 3000, b"x" * 15000
        cluster.start()
        with cluster.client(cluster.leader()) as client:
            for begin in range(0, count, 100):
                client.socket.sendall(b"".join(
                    Client.encode("SET", f"key:{number % 500}", b"%d" % number + value) +
                    Client.encode("INCR", "writes") for number in range(begin, begin + 100)))
                for number in range(begin, begin + 100):
                    self.assertEqual((client.receive(), client.receive()), (b"OK", number + 1))
        for node in cluster.nodes():
            self.assertGreater(len(list((self.home / f"n{node}").glob("main-*"))), 5)
        self.stop_all()
        cluster.serve()
        for node in cluster.nodes():
            with cluster.client(node) as client:
                self.assertEqual(client("GET", "writes"), b"%d" % count)
                for key in range(0, 500, 50):
                    self.assertEqual(client("MGET", *(f"key:{key + i}" for i in range(50))),
                                     [b"%d" % (count - 500 + key + i) + value for i in range(50)])

    def test_directories_of_the_released_version(self):
        """They were formatted for sectors of 512 bytes."""
        cluster = self.cluster
        self.extract_released()
        values = [f"value of {number}".encode() for number in range(240)]
        for lives in range(2):
            status = self.begin_alone(1)
            self.assertGreaterEqual((status["last"], status["snapshot"]), (241 + lives, 180))
            self.assertEqual(status["lost_below"], 0)
            self.assertEqual((self.home / "n1" / "vote").stat().st_size, 4 * SECTOR)
            cluster.serve(2, 3)
            for node in cluster.nodes():
                with cluster.client(node) as client:
                    self.assertEqual(client("INCR", "writes"), 3 * lives + node)
                    self.assertEqual(client("MGET", *(f"key:{n}" for n in range(240))), values)
            self.stop_all()


class Samples(Disk):
    """Single nodes that commit 1b6dbea left, of a cluster whose machine is not octod's."""

    def extract(self, name):
        """Makes one of them node 2, beside two that are new."""
        for node in self.cluster.nodes():
            config = self.cluster.config(node)
            config.write_text(config.read_text().replace("cluster-id: 4711", "cluster-id: 7"))
            shutil.rmtree(self.home / f"n{node}")
            if node != 2:
                self.cluster.control("init", "--config", config)
        with tarfile.open(RELEASED.with_name("1b6dbea.tar.gz")) as samples:
            samples.extractall(self.home)
        (self.home / name).rename(self.home / "n2")

    def test_a_log(self):
        """Commands that the machine does not know have no effect, and none of them is lost."""
        cluster = self.cluster
        self.extract("log")
        cluster.start(1, 2)
        self.assertEqual(cluster.leader(), 2) # who has the log
        cluster.start(3)
        self.write(10)
        for node in cluster.nodes():
            self.assert_whole(node)
            self.assert_holds(node, 10)
            self.assertGreater(cluster.status(node)["last"], 24 + 10)

    def test_a_state_of_another_machine(self):
        def content():
            return {path.name: path.read_bytes() for path in (self.home / "n2").glob("snapshot-*")}
        self.extract("snapshot")
        before = content()
        self.cluster.start(2)
        self.assertEqual(self.cluster.processes.pop(2).wait(), 1, self.cluster.log(2))
        self.assertIn("not hold a state of octod", self.cluster.log(2))
        self.assertEqual(content(), before)


class Unreadable(Disk):
    """Sectors that answer EIO for ever, found by a start: the node repairs them or waits for the
    others, and the cluster serves."""

    def begin(self, *places):
        """Some writes, a stop, bad places; then the first node alone."""
        before = self.write_and_stop()
        self.disks[1].damage(*((UNREADABLE, self.file(1, name), begin * SECTOR, end * SECTOR)
                               for name, begin, end in places))
        status = self.begin_alone(1)
        self.assertGreater(self.disks[1].get("bad_reads"), 0)
        return before, status

    def assert_served(self):
        """With the others the node has all, and takes part."""
        self.cluster.start(2, 3)
        self.write(10, begin=50)
        self.assert_whole(1)
        self.cluster.end(2)
        self.write(10, begin=60) # the first is needed for that
        self.assert_holds(1, 70)

    def test_in_one_copy(self):
        before, status = self.begin(("main-0000000001", 9, 13), ("recovery-0000000001", 20, 22),
                                    ("vote", 0, 1))
        self.assertGreaterEqual(status["last"], before)
        self.assertEqual(status["lost_below"], 0)
        self.cluster.wait(lambda: "repaired what=log" in self.cluster.log(1), "a line about the repair")
        self.assert_served()

    def test_in_both_topics(self):
        before, status = self.begin(("main-0000000001", 9, 13), ("recovery-0000000001", 9, 13))
        self.assertGreaterEqual(status["lost_below"], before) # and it says so
        self.assertLess(status["last"], before)
        self.assert_served()

    def test_in_a_snapshot(self):
        cluster = self.cluster
        self.extract_released()
        self.disks[1].damage((UNREADABLE, self.file(1, "snapshot-0000000002"), 0, SECTOR))
        status = self.begin_alone(1)
        self.assertGreater(self.disks[1].get("bad_reads"), 0)
        self.assertEqual((status["snapshot"], status["lost_below"]), (0, 241))
        cluster.start(2, 3)
        self.write(10)
        self.assert_whole(1)
        self.assertEqual(cluster.ask(1, "GET", "key:100"), b"value of 100")

    def test_everywhere(self):
        """A disk that answers nowhere is waited for, and nothing is cut."""
        self.cluster.start()
        self.write(50)
        self.assert_whole(1)
        self.cluster.end(1)
        self.disks[1].damage((UNREADABLE, 0, 0, sys.maxsize))
        self.cluster.start(1)
        self.write(10, begin=50)
        self.cluster.wait(lambda: self.disks[1].get("bad_reads") > 10, "reads that fail")
        self.assertEqual(self.cluster.status(1)["role"], "starting")
        self.disks[1].damage()
        self.assert_whole(1)
        self.assert_holds(1, 60)


class PageCache(Disk):
    def test_damage_is_read_past_it(self):
        """What the page cache has wrong in both topics, the disk has right."""
        before = self.write_and_stop()
        names = ["main-0000000001", "recovery-0000000001"]
        places = [(self.home / "n1" / names[0]).read_bytes().index(b"%d:..." % number)
                  for number in (10, 20, 30)]
        self.disks[1].damage(*((STALE, self.file(1, name), place, place + 6) for name in names for place in places))
        status = self.begin_alone(1)
        self.assertGreater(self.disks[1].get("bad_reads"), 1)
        self.assertGreaterEqual(status["last"], before)
        self.assertEqual(status["lost_below"], 0)
        self.cluster.start(2, 3)
        self.assert_whole(1)
        self.assert_holds(1, 50)


class FileSystem(Disk):
    def test_copy_on_write_is_told(self):
        systems = {1: (0xca451a4e, "bcachefs"), 2: (0x2fc12fc1, "zfs"), 3: (0xef53, None)}
        for node, (number, _) in systems.items():
            self.disks[node].set(system=number)
        self.cluster.start()
        self.write(1)
        for node, (_, name) in systems.items():
            if name is None:
                self.assertNotIn("file-system", self.cluster.log(node))
            else:
                self.assertIn(f"file-system type={name} advice=\"it is copy-on-write",
                              self.cluster.log(node))


class Failing(Disk):
    """A leader's disk that stops serving while it runs."""

    def begin(self):
        leader = self.cluster.serve()
        client = self.enterContext(self.cluster.client(leader % 3 + 1))
        client("SET", "counter", 0)
        return leader, client

    def assert_replaced(self, leader, client):
        begun = time.monotonic()
        self.assertEqual(client("INCR", "counter"), 1)
        self.assertLess(time.monotonic() - begun, RECOVERY_SECONDS)
        self.cluster.wait(lambda: self.cluster.leader() != leader, "a leader with a disk", bounds.SERVED)

    def assert_back(self, leader, client):
        self.assertEqual(client("INCR", "counter"), 2)
        self.cluster.wait(lambda: self.cluster.status(leader)["disk"] == "good",
                          "the disk that works again")
        self.assert_whole(leader)

    def test_that_fails(self):
        leader, client = self.begin()
        process = self.cluster.processes[leader].pid
        limits = resource.prlimit(process, resource.RLIMIT_FSIZE)
        resource.prlimit(process, resource.RLIMIT_FSIZE, (0, limits[1])) # no write succeeds
        self.assert_replaced(leader, client)
        resource.prlimit(process, resource.RLIMIT_FSIZE, limits)
        self.assert_back(leader, client)

    def test_that_hangs(self):
        leader, client = self.begin()
        self.disks[leader].set(hangs=1)
        self.assert_replaced(leader, client)
        self.assertRegex(self.cluster.log(leader), "stepped-down term=[0-9]+ reason=(disk|newer-term)")
        self.cluster.wait(lambda: "disk-hangs" in self.cluster.log(leader), "a line about the disk")
        self.disks[leader].set(hangs=0)
        self.assert_back(leader, client)
        self.cluster.wait(lambda: "disk-responds" in self.cluster.log(leader), "a line about the disk")


class FullDisk(FolderCase):
    """Three nodes on a small file system, which a mount namespace of its own allows anybody."""

    def test_a_full_disk(self):
        if "OCTO_NAMESPACE" in os.environ:
            self.inside()
            return
        enter = ["unshare", "--map-root-user", "--mount"]
        if execute(*enter, "true").returncode != 0:
            self.skipTest("this system has no mount namespaces for users")
        execute(*enter, sys.executable, pathlib.Path(__file__), PROGRAMS.build, "FullDisk", variables={"OCTO_NAMESPACE": "1"},
                status=0)

    def inside(self):
        execute("mount", "-t", "tmpfs", "-o", "size=500m", "tmpfs", self.home, status=0)
        self.addCleanup(execute, "umount", self.home, status=0)
        self.fill(self.enterContext(PROGRAMS.cluster(self.home)), self.home / "filler")

    def restart_and_back_up(self, cluster, node, filler):
        self.assertEqual(cluster.end(node, signal.SIGTERM), 0)
        with open(filler, "ab", buffering=0) as file, self.assertRaises(OSError):
            while True:
                file.write(b"x" * 512)
        cluster.start(node)
        cluster.wait(lambda: cluster.status(node)["role"] != "starting", "a start on the full disk")
        with tempfile.TemporaryDirectory() as elsewhere:
            done = PROGRAMS.octoctl("backup", cluster.place(node), "-o", f"{elsewhere}/backup")
        self.assertTrue(done.returncode == 0 or "no space" in done.stderr or "catch up" in done.stderr, done.stderr)

    def fill(self, cluster, filler):
        leader = cluster.serve()
        with cluster.client(leader % 3 + 1) as client:
            with open(filler, "wb", buffering=0) as file:
                with self.assertRaises(OSError):
                    while True:
                        file.write(b"x" * 65536)
            with self.assertRaisesRegex(Failure, "DISKFULL"): # in a while: some space is in reserve
                for number in range(10000):
                    client("SET", f"key:{number % 30}", b"x" * 200000)
            self.assertEqual(client("STRLEN", "key:1"), 200000)
            self.restart_and_back_up(cluster, 6 - leader - (leader % 3 + 1), filler)
            self.assertEqual(client("DEL", "key:1"), 1)
            self.assertEqual(client("EXISTS", "key:1"), 0)
            filler.unlink()
            cluster.wait(lambda: client("SET", "key:1", b"x" * 200000), "space that is used again")


if __name__ == "__main__":
    unittest.main()
