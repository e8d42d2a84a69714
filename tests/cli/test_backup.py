#!/usr/bin/env python3
"""Tests octoctl snapshot, backup, restore and wal on real clusters, in a temporary directory.

usage: test_backup.py octod octoctl octo-wal [unittest arguments]
"""
import concurrent.futures
import functools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

from harness import WAIT_SECONDS, FolderCase, execute, take_paths
from octo_cluster import Cluster, Failure, Writers

OCTOD, OCTOCTL, OCTO_WAL = take_paths(3)


class Again(Cluster):
    """A cluster with the settings and keys of another one, on directories of its own."""

    def __init__(self, other, name, backups, flags=()):
        self.__dict__.update(other.__dict__)
        self.name, self.processes = name, {}
        self.at_once(lambda node: self.control(*(("restore", backups[node], *flags) if node in backups else ("init",)),
                                               "--config", self.config(node), "--directory", self.place(node)))

    def place(self, node):
        return self.path / f"{self.name}{node}"

    def start(self, *nodes, descriptors=None, flags=()):
        for node in nodes or self.nodes():
            super().start(node, descriptors=descriptors,
                          flags=["--directory", str(self.place(node)), *flags])


class Grown(Cluster):
    """Node 1 founds a cluster and keeps the settings that list only itself. The others list all nodes."""

    def make(self):
        (self.path / "keys").mkdir()
        self.at_once(lambda node: self.control("keygen", self.path / "keys" / str(node)))
        self.list_nodes(1, [1])
        self.control("init", "--config", self.config(1))

    def list_nodes(self, node, listed):
        head = self.config(node).read_text().split("nodes:\n")[0]
        nodes = "".join(f"  {n}: 127.0.0.1:{self.node_ports[n]}\n" for n in listed)
        self.config(node).write_text(f"{head}nodes:\n{nodes}")

    def leader(self, seconds=WAIT_SECONDS):
        return self.wait(lambda: next((node for node in self.processes if self.status(node)["role"] == "leader"), 0),
                         "a leader", seconds)

    def members(self, *words):
        self.wait(lambda: self.control("members", self.place(self.leader()), *words), f"members {words}")

    def add(self, node):
        self.members("add", f"127.0.0.1:{self.node_ports[node]}", self.path / "keys" / f"{node}.pub")

    def join(self, node, *flags):
        self.add(node)
        self.control("init", "--config", self.config(node), "--joins", *flags)
        self.start(node)

    def restore(self, node, *words):
        """Restores within the node's directory, as the manual does."""
        directory = self.place(node)
        if directory.exists():
            old = tempfile.mkdtemp(dir=directory)
            for file in filter(pathlib.Path.is_file, list(directory.iterdir())):
                shutil.move(file, old)
        return self.control("restore", "--config", self.config(node), *words)


octoctl = functools.partial(execute, OCTOCTL)


def flipped(content, at):
    return content[:at] + bytes([content[at] ^ 1]) + content[at + 1:]


class Backup(FolderCase):
    def cluster(self, count=3, settings="", start=True, kind=Cluster):
        path = self.home / f"cluster{len(list(self.home.iterdir()))}"
        path.mkdir()
        cluster = self.enterContext(kind(OCTOD, OCTOCTL, path, count, settings))
        if start:
            cluster.serve()
        return cluster

    def again(self, cluster, backups, start=(), flags=()):
        again = self.enterContext(Again(cluster, f"r{len(list(cluster.path.iterdir()))}-", backups, flags))
        again.start(*start)
        return again

    def refused(self, *words, why):
        done = octoctl(*words)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertRegex(done.stderr, r"\Aoctoctl \w+: [^\n]+\n\Z")
        self.assertIn(why, done.stderr)

    def test_under_load_and_into_a_new_cluster(self):
        """Whatever node gives it: all that was acknowledged before is in it."""
        cluster = self.cluster()
        file = cluster.path / "backup"
        with Writers(cluster, 8) as writers:
            cluster.ask(1, "SET", "soon", "gone", "PX", 1000)
            cluster.ask(1, "SET", "later", "there", "PX", 3600000)
            expires = int(time.time() * 1000) + 3600000
            follower = cluster.leader() % 3 + 1
            cluster.wait(lambda: min(writers.acknowledged) > 50, "writes")
            before = list(writers.acknowledged)
            self.assertIn("cluster 4711", cluster.control("backup", cluster.place(follower), "-o", file))
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        cursor, first = cluster.ask(1, "SCAN", 0, "COUNT", 20)
        cluster.stop()
        again = self.again(cluster, {1: file, 2: file, 3: file})
        leader = again.leader()
        with again.client(leader) as client:
            for number, last in enumerate(before):
                for key in range(1, last + 1):
                    self.assertEqual(client("GET", f"key:{number}:{key}"), str(key).encode())
            self.assertAlmostEqual(client("PTTL", "later"), expires - time.time() * 1000,
                                   delta=10000)
            again.wait(lambda: client("GET", "soon") is None, "the key expires")
            seen = set(first)
            while cursor != b"0":
                cursor, more = client("SCAN", cursor, "COUNT", 1000)
                seen.update(more)
            self.assertLessEqual({f"key:0:{n}".encode() for n in range(1, before[0] + 1)}, seen)
            self.assertEqual(client("SET", "after", "1"), b"OK")
        self.assertEqual(len({again.status(node)["cluster"] for node in again.nodes()}), 1)
        self.assertNotEqual(again.status(1)["cluster"], f"{4711:016x}")

    def test_neither_old_nor_other_nodes_are_taken(self):
        """A node of the old cluster, one made by init, one of another backup: each is refused."""
        cluster = self.cluster()
        cluster.ask(1, "SET", "a", "backed up")
        files = [cluster.path / "one", cluster.path / "two"]
        for file in files:
            cluster.control("backup", cluster.place(1), "-o", file)
        cluster.ask(1, "SET", "a", "too late")
        cluster.stop()
        again = self.again(cluster, {1: files[0], 2: files[0], 3: files[1]}, start=(1, 2))
        again.leader()
        strangers = {"old": lambda: cluster.start(3),
                     "other backup": lambda: again.start(3),
                     "formatted": lambda: self.again(cluster, {}, start=(3,))}
        for what, start in strangers.items():
            with self.subTest(what):
                seen = cluster.log(3).count("node-refused")
                start()
                cluster.wait(lambda: cluster.log(3).count("node-refused") > seen, "a refusal")
                self.assertRegex(cluster.log(3), r"node-refused reason=\S*cluster\S* address=127\.0\.0\.1:\d+ node=[12]")
                self.assertEqual(again.ask(1, "GET", "a"), b"backed up")
                self.assertEqual([node["connected"] for node in again.status(1)["nodes"]],
                                 [True, True, False])
                for each in (cluster, again):
                    if 3 in each.processes:
                        each.end(3)

    def test_bad_backups_leave_nothing(self):
        cluster = self.cluster(1)
        with cluster.client(1) as client:
            for key in range(200):
                client("SET", f"key{key}", os.urandom(100))
        file = cluster.path / "backup"
        cluster.control("backup", cluster.place(1), "-o", file)
        whole = file.read_bytes()
        bad = cluster.path / "bad"
        cases = {"not a backup": b"something else entirely" * 9, "is empty": b"",
                 "incomplete": whole[:-100], "first bytes": flipped(whole, 40),
                 "follows": whole + b"x", "damaged": flipped(whole, len(whole) // 2)}
        new = cluster.path / "new"
        for why, content in cases.items():
            with self.subTest(why):
                bad.write_bytes(content)
                self.refused("restore", "--config", cluster.config(1), "--directory", new, bad,
                             why=why)
                self.assertFalse(new.exists())
        self.refused("restore", "--config", cluster.config(1), "--directory", new,
                     cluster.path / "nothing", why="No such file")
        self.refused("restore", "--config", cluster.config(1), "--directory", new,
                     cluster.path, why="not a file")
        cluster.end(1, signal.SIGTERM)
        self.refused("restore", "--config", cluster.config(1), file, why="data already")
        cluster.serve()
        self.assertEqual(cluster.ask(1, "DBSIZE"), 200)

    def test_an_interrupted_restore_begins_anew(self):
        cluster = self.cluster(1)
        cluster.ask(1, "SET", "a", "1")
        file = cluster.path / "backup"
        cluster.control("backup", cluster.place(1), "-o", file)
        cluster.stop()
        new = cluster.path / "r-1"
        new.mkdir()
        for name in ("restoring", "snapshot-0000000001", "main-0000000001", "identity"):
            (new / name).write_bytes(b"half")
        cluster.start(flags=["--directory", str(new)])
        self.assertEqual(cluster.processes.pop(1).wait(), 2)
        self.assertIn("run it again", cluster.log(1))
        again = self.enterContext(Again(cluster, "r-", {1: file}))
        again.serve()
        self.assertEqual(again.ask(1, "GET", "a"), b"1")
        self.assertFalse((new / "restoring").exists())

    def test_two_backups_to_one_file(self):
        cluster = self.cluster(1)
        cluster.insist(1, "SET", "k", "v")
        folder = self.home / "backups"
        folder.mkdir()
        words = ("backup", cluster.place(1), "-o", folder / "file")
        cluster.processes[1].pause()  # The command that gets the name waits for the node.
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            runs = concurrent.futures.as_completed([pool.submit(octoctl, *words) for _ in range(2)])
            refused = next(runs).result()
            cluster.processes[1].send_signal(signal.SIGCONT)
            written = next(runs).result()
        self.assertEqual((refused.returncode, written.returncode), (1, 0), written.stderr)
        self.assertIn("file: another backup is being written to this file", refused.stderr)
        self.assertEqual(os.listdir(folder), ["file"])
        (folder / "file.busy").touch()  # A command that was killed leaves this.
        cluster.control(*words)
        self.assertEqual(os.listdir(folder), ["file"])
        cluster.end(1)
        self.assertEqual(self.again(cluster, {1: folder / "file"}).insist(1, "GET", "k"), b"v")

    def test_no_file_of_a_node_is_replaced(self):
        cluster = self.cluster(1)
        place = cluster.place(1)
        cluster.insist(1, "SET", "k", "v")
        (place / "secret").write_text("a file that the settings name")
        (self.home / "link").symlink_to(place / "vote")
        for name in ("vote", "identity", "main-0000000009", "snapshot-today", "lock", "key", "restoring", "secret"):
            self.refused("backup", place, "-o", place / name, why="write the backup to another directory")
        self.refused("backup", place, "-o", self.home / "link", why="a node's directory")
        for _ in range(2):
            cluster.control("backup", place, "-o", place / "today.backup")
        cluster.end(1)
        before = sorted(os.listdir(place))
        for words in (["backup", place], ["backup", place, "--before-crash"], ["recover", place / "today.backup"]):
            self.refused(*words, "-o", place / "vote", why="a node's directory")
        self.assertEqual(sorted(os.listdir(place)), before)
        cluster.start(1)
        self.assertEqual(cluster.insist(1, "GET", "k"), b"v")

    def test_streams_and_links(self):
        cluster = self.cluster(1)
        value = os.urandom(300_000)  # A pipe holds less.
        cluster.insist(1, "SET", "k", value)
        folder, scratch = self.home / "backups", self.home / "scratch"
        folder.mkdir()
        scratch.mkdir()

        def run(*words, status=0, **options):
            return execute(OCTOCTL, *words, status=status, text=False, cwd=folder, variables={"TMPDIR": str(scratch)},
                           **options)

        def backup(output, **options):
            return run("backup", cluster.place(1), "-o", output, **options)

        def assert_whole(content):
            (self.home / "received").write_bytes(content)
            return run("recover", self.home / "received", "-o", "-")  # This verifies it, and passes it on.

        done = backup("-")
        self.assertIn(b"all up to entry", done.stderr)
        self.assertEqual(assert_whole(done.stdout).stdout, done.stdout)
        with open(self.home / "appended", "w+b") as appended:
            appended.write(b"before")
            appended.flush()
            backup("/dev/stdout", stdout=appended)
            appended.seek(0)
            self.assertEqual(appended.read(6), b"before")
            assert_whole(appended.read())
        os.mkfifo(folder / "pipe")
        with subprocess.Popen(["cat", folder / "pipe"], stdout=subprocess.PIPE) as reader, \
                concurrent.futures.ThreadPoolExecutor(1) as pool:
            written = pool.submit(backup, "pipe")
            assert_whole(reader.stdout.read())
            self.assertIn(b"all up to entry", written.result().stdout)
        with subprocess.Popen(["head", "-c1", folder / "pipe"], stdout=subprocess.DEVNULL):
            self.assertIn(b"pipe: the backup is incomplete: Broken pipe", backup("pipe", status=1).stderr)
        self.assertTrue((folder / "pipe").is_fifo())
        master, terminal = os.openpty()
        self.assertIn(b"not for a terminal", backup("-", stdout=terminal, status=1).stderr)
        os.close(master)
        os.close(terminal)

        (folder / "far").mkdir()
        (folder / "link").symlink_to("far/next")
        (folder / "far/next").symlink_to("file")
        backup("link")
        with open(folder / "far/file", "rb") as first:
            backup("link")
            self.assertNotEqual(os.fstat(first.fileno()).st_ino, (folder / "far/file").stat().st_ino)
        assert_whole((folder / "far/file").read_bytes())
        self.assertTrue((folder / "link").is_symlink() and (folder / "far/next").is_symlink())
        (folder / "circle").symlink_to("circle")
        self.assertIn(b"symbolic links", backup("circle", status=1).stderr)

        self.assertEqual(run("backup", "nowhere", "-o", "-", status=1).stdout, b"")
        cluster.end(1, signal.SIGTERM)
        assert_whole(backup("-").stdout)
        self.assertEqual(sorted(os.listdir(folder)), ["circle", "far", "link", "pipe"])
        self.assertEqual(os.listdir(scratch), [])
        self.assertEqual(self.again(cluster, {1: self.home / "received"}).insist(1, "GET", "k"), value)

    def test_a_restore_lowers_the_limits_if_the_data_fit(self):
        cluster = self.cluster(1)
        value = b"v" * 100 * 1024
        for key in range(25):
            cluster.insist(1, "SET", key, value)
        file = cluster.path / "backup"
        cluster.control("backup", cluster.place(1), "-o", file)
        cluster.stop()
        new = cluster.path / "new"
        restore = ("restore", "--config", cluster.config(1), file, "--directory")
        for flags, why in ((("--memory-bytes", "1MiB"), "memory-bytes: the data in the backup need 3MiB"),
                           (("--request-bytes-max", "99KiB"), "request-bytes-max: the backup has a value of 100KiB")):
            self.refused(*restore, new, *flags, why=why)
            self.assertFalse(new.exists())

        lower = ("--memory-bytes", "3MiB", "--request-bytes-max", "100KiB", "--sessions-max", "100")
        said = [cluster.control(*restore, cluster.path / name, *flags)
                for name, flags in (("new", lower), ("same", lower), ("other", lower[:4]), ("kept", ()))]
        self.assertEqual(["the limits are lower" in text for text in said], [True, True, True, False])
        clusters = [re.search(r"new cluster (\d+)", text)[1] for text in said]
        self.assertEqual([clusters.index(each) for each in clusters], [0, 0, 2, 3])
        cluster.start(flags=["--directory", str(new), *lower])
        self.assertEqual(cluster.insist(1, "GET", 24), value)
        with self.assertRaisesRegex(Failure, "OOM"):
            for key in range(25, 35):
                cluster.ask(1, "SET", key, value)

    def test_without_a_leader(self):
        """Nobody can say what was acknowledged: refused in time, and the old backup stays."""
        cluster = self.cluster(settings="request-timeout: 1s\n")
        file = cluster.path / "backup"
        cluster.control("backup", cluster.place(1), "-o", file)
        old = file.read_bytes()
        cluster.end(2)
        cluster.end(3)
        self.refused("backup", cluster.place(1), "-o", file, why="no leader")
        self.assertEqual(file.read_bytes(), old)
        self.assertEqual(list(cluster.path.glob("*.part")), [])
        self.refused("backup", cluster.place(1), "-o", cluster.path / "no/such/folder",
                     why="no leader")

    def test_nodes_that_do_not_run(self):
        """Killed, none of them knows how far its log was committed: all of it is in the backup."""
        for count in (3, 1):
            cluster = self.cluster(count)
            with Writers(cluster, 4) as writers:
                cluster.wait(lambda: min(writers.acknowledged) > 50, "writes")
            cluster.control("snapshot", cluster.place(1))
            with cluster.client(1) as client:
                client("SET", "after", "the snapshot")
                client("SET", "old", "x", "PX", 100)
            last = cluster.status(cluster.leader())["last"]
            cluster.wait(lambda: all(cluster.status(node)["durable"] >= last
                                     for node in cluster.nodes()), "all is everywhere")
            for node in cluster.nodes():
                cluster.end(node)
            for node in cluster.nodes():
                file = cluster.path / f"of{node}"
                before = {path.name: path.read_bytes()
                          for path in cluster.place(node).iterdir() if path.is_file()}
                cluster.control("backup", cluster.place(node), "-o", file, *["--accept-stale"] * (count > 1))
                self.assertEqual(before, {path.name: path.read_bytes() for path in
                                          cluster.place(node).iterdir() if path.is_file()})
                self.assertFalse((cluster.path / f"of{node}.node").exists())
                again = self.again(cluster, {each: file for each in cluster.nodes()})
                leader = again.leader()
                with again.client(leader) as client:
                    self.assertEqual(client("GET", "after"), b"the snapshot")
                    again.wait(lambda: client("GET", "old") is None, "it expires")
                    self.assertEqual(client("DBSIZE"), sum(writers.acknowledged) + 1)
                again.stop()
        self.refused("backup", self.home, "-o", self.home / "x", why="no data of a node")
        other = self.home / "x.node"  # somebody's own: not taken for what a backup left
        other.mkdir()
        (other / "main-0000000001").touch()
        self.refused("backup", cluster.place(1), "-o", self.home / "x", why="File exists")
        self.assertTrue((other / "main-0000000001").exists())
        self.refused("backup", self.home / "nowhere", "-o", self.home / "x", why="No such file")

    def test_a_backup_that_may_be_behind_needs_consent(self):
        cluster = self.cluster()
        file, other = cluster.path / "nightly", cluster.path / "other"
        cluster.insist(3, "SET", "k", "old")
        cluster.end(3)
        cluster.insist(1, "SET", "k", "new")
        cluster.control("backup", cluster.place(1), "-o", file)
        newer = file.read_bytes()
        for output in file, other, "-":
            self.refused("backup", cluster.place(3), "-o", output, why="the node is stopped")
        self.refused("recover", cluster.place(3), "-o", file, why="a newer backup of this cluster")
        self.assertEqual((file.read_bytes(), list(cluster.path.glob("other*")), list(cluster.path.glob("nightly.*"))),
                         (newer, [], []))
        cluster.control("backup", cluster.place(3), "-o", file, "--accept-stale")
        self.assertNotEqual(file.read_bytes(), newer)
        cluster.control("backup", cluster.place(2), "-o", file)

    def test_an_old_copy_of_the_only_node_replaces_no_newer_backup(self):
        cluster = self.cluster(1)
        file, old = cluster.path / "nightly", cluster.path / "old"
        cluster.insist(1, "SET", "k", "old")
        cluster.end(1)
        shutil.copytree(cluster.place(1), old, ignore=shutil.ignore_patterns("control"))
        cluster.start(1)
        cluster.insist(1, "SET", "k", "new")
        cluster.control("backup", cluster.place(1), "-o", file)
        self.refused("backup", old, "-o", file, why="a newer backup of this cluster")

    def test_a_majority_is_lost(self):
        """The node that lacks the least is taken, said so, and becomes a cluster of its own."""
        cluster = self.cluster(5)
        left = [cluster.place(4), cluster.place(5)]
        file = cluster.path / "left"
        with cluster.client(5) as client:
            client("SET", "a", "1")
            cluster.end(4)
            client("SET", "b", "2")
        last = cluster.status(cluster.leader())["last"]
        cluster.wait(lambda: cluster.status(5)["durable"] >= last, "node 5 has it")
        for node in (1, 2, 3):
            cluster.end(node)
        cluster.end(5)
        cluster.start(5, flags=("--request-timeout", "1s"))  # The refusal takes this long.
        cluster.wait(lambda: cluster.status(5)["role"] != "starting", "node 5 runs")
        self.refused("recover", *left, "-o", file, why="no leader")
        cluster.end(5)
        self.refused("recover", cluster.place(1), *left, "-o", file, why="start them")
        self.refused("recover", left[0], cluster.place(9), "-o", file, why="No such file")
        elsewhere = cluster.path / "of4"  # from another machine
        cluster.control("backup", left[0], "-o", elsewhere, "--accept-stale")
        for places in (left, left[::-1], [elsewhere, left[1]]):
            with self.subTest(places):
                said = cluster.control("recover", *places, "-o", file)
                self.assertRegex(said, rf"{left[1]}: node 5, up to entry \d+ \(term \d+\), taken\n")
                self.assertEqual(said.count("taken"), 1)
                self.assertRegex(said, r"acknowledged after entry \d+ of term \d+, if anything, is lost")
                self.assertEqual([path.name for path in cluster.path.glob("left.*")], [])
        again = self.again(cluster, {node: file for node in (1, 2, 3)}, start=(1, 2, 3))
        self.assertEqual(again.ask(again.leader(), "GET", "b"), b"2")
        of_new = cluster.path / "new"
        again.control("backup", again.place(1), "-o", of_new)
        self.refused("recover", left[1], of_new, "-o", file, why="another cluster")

    def test_limits_that_have_risen_and_another_number_of_nodes(self):
        cluster = self.cluster(start=False)
        leader = cluster.serve(flags=["--memory-bytes", "32MiB"])
        cluster.ask(leader, "SET", "a", "1")
        cluster.wait(lambda: '"kind":"limits"' in cluster.control(
            "wal", "dump", "--json", cluster.place(leader)).replace(" ", ""), "more memory")
        for node in cluster.nodes():
            cluster.end(node, signal.SIGTERM)
        file = cluster.path / "backup"
        cluster.control("backup", cluster.place(leader), "-o", file, "--accept-stale")
        one = self.cluster(1, start=False)
        restore = ("restore", "--config", one.config(1), "--directory", one.path / "new", file)
        self.refused(*restore, why="the backup's voters are 1,2,3")
        self.assertIn("the limits are lower", one.control(*restore, "--founders", "1"))
        one.config(1).write_text(one.config(1).read_text().replace("16MiB", "32MiB"))
        again = self.again(one, {1: file}, flags=("--founders", "1"))
        again.leader()
        self.assertEqual(again.ask(1, "GET", "a"), b"1")

    def grown(self, count):
        cluster = self.cluster(count, "election-timeout: 200ms\n", start=False, kind=Grown)
        cluster.serve(1)
        cluster.ask(1, "SET", "a", "1")
        return cluster

    def assert_one_cluster(self, cluster, nodes, lock):
        """Starts the nodes. All have the backup's key, and only one of them grants a lock."""
        cluster.start(*nodes)
        cluster.wait(lambda: len({cluster.status(node)["leader"] for node in nodes} | {0}) == 2 and
                     all(cluster.status(node)["leader"] for node in nodes), "one leader for all")
        granted = []
        for node in nodes:
            with cluster.client(node) as client:
                self.assertEqual(client("GET", "a"), b"1")
                granted.append(client("SET", lock, node, "NX"))
        self.assertEqual(granted.count(b"OK"), 1)

    def test_founders_after_membership_changes(self):
        cluster = self.grown(4)
        file = cluster.path / "backup"
        for node in (2, 3):
            cluster.join(node)
            cluster.members("promote", node)
        cluster.control("backup", cluster.place(2), "-o", file)
        cluster.stop()
        self.refused("restore", "--config", cluster.config(4), file, why="whose members are 1,2,3")
        self.assertFalse(cluster.place(4).exists())
        self.assertIn("taken from the backup: voters 1,2,3.", cluster.restore(1, file))
        cluster.restore(2, file, "--joins")
        cluster.restore(3, file, "--founders", "3,1,2")
        self.assert_one_cluster(cluster, (1, 2, 3), "first")

        cluster.join(4, "--cluster-id", "0x" + cluster.status(1)["cluster"])
        cluster.members("remove", 1)
        cluster.end(1)
        last = cluster.status(cluster.leader())["last"]
        cluster.wait(lambda: cluster.status(4)["durable"] >= last, "the learner has the log")
        cluster.stop()
        cluster.control("backup", cluster.place(4), "-o", file, "--accept-stale")
        for node in (2, 3, 4):
            self.assertIn("voters 2,3 and learners 4.", cluster.restore(node, file))
        self.assert_one_cluster(cluster, (2, 3, 4), "second")
        cluster.stop()

        said = {founders: cluster.restore(4, file, "--founders", founders) for founders in ("3,4", "4")}
        self.assertEqual(len({re.search(r"new cluster (\d+)", text)[1] for text in said.values()}), 2)
        self.assertIn("taken from --founders: voters 4\n", said["4"])
        self.assert_one_cluster(cluster, (4,), "third")
        cluster.stop()
        restore = ("restore", "--config", cluster.config(4), "--directory", cluster.path / "new", file, "--founders")
        for founders, why in {"2": "not one of them", "4,4": "twice", "4,19": "multiple of 15",
                              "4,9": "address of node 9"}.items():
            self.refused(*restore, founders, why=why)
        for founders in ("4,", "0", "x", ",".join(["4"] * 16)):
            self.assertEqual(octoctl(*restore, founders).returncode, 2)
        self.refused(*restore[:-1], "--cluster-id", "4712", why="Add --founders 2,3 ")

    def test_a_backup_that_predates_the_members(self):
        cluster = self.grown(3)
        file = cluster.path / "backup"
        cluster.control("backup", cluster.place(1), "-o", file)
        cluster.stop()
        for cluster_id in (4711, 4712):
            self.assertIn("taken from the backup: voters 1.", cluster.restore(1, file, "--cluster-id", cluster_id))
            for node in (2, 3):
                self.refused("restore", "--config", cluster.config(node), file, "--cluster-id", cluster_id,
                             why="the backup's voters are 1,")
        cluster.list_nodes(1, [1, 2, 3])
        cluster.at_once(lambda node: cluster.restore(node, file, "--founders", "1,2,3"))
        self.assert_one_cluster(cluster, (1, 2, 3), "lock")

    def test_a_backup_that_records_no_members(self):
        """Release f426765 took the sample from node 1, and the lists of nodes decide only together with that node."""
        file = pathlib.Path(__file__).resolve().parent.parent / "released/f426765/unchanged-members.backup"
        cluster = self.cluster(3, "election-timeout: 200ms\n", start=False, kind=Grown)
        for node in cluster.nodes():
            self.assertIn("begins only with node 1", cluster.restore(node, file))
        cluster.start(2, 3)
        cluster.wait(lambda: all(cluster.status(node)["role"] == "pre-candidate" and
                                 cluster.status(node)["transport"]["messages_received"] > 20 for node in (2, 3)),
                     "many rounds of pre-votes")
        self.assert_one_cluster(cluster, (1,), "first")
        self.assertEqual([cluster.status(node)["elections"]["no-leader"] for node in (2, 3)], [0, 0])
        cluster.stop()

        cluster.list_nodes(1, [1, 2, 3])
        cluster.restore(1, file)
        self.assert_one_cluster(cluster, (1, 2, 3), "second")
        cluster.end(1)
        cluster.wait(lambda: cluster.leader() != 1, "a leader without node 1")
        cluster.stop()
        cluster.list_nodes(2, [2, 3])
        self.refused("restore", "--config", cluster.config(2), "--directory", cluster.path / "new", file,
                     why="Add --founders")

    def test_nodes_that_disagree_about_their_founders(self):
        """Nodes 2 and 3 are initialized without --joins, and wait because node 1 refuses them."""
        cluster = self.grown(3)
        for node in (2, 3):
            cluster.control("init", "--config", cluster.config(node))
        cluster.start(2, 3)
        cluster.wait(lambda: "founding-waits node=1" in cluster.log(2) + cluster.log(3), "the warning")
        strays = {node: cluster.processes.pop(node) for node in (2, 3)}
        for node, process in strays.items():
            self.enterContext(process)
        for node, process in strays.items():
            cluster.add(node)
            self.assertEqual(process.wait(), 1)
            self.assertRegex(cluster.log(node), r"halted .* without --joins")
        shutil.rmtree(cluster.place(2))
        cluster.control("init", "--config", cluster.config(2), "--joins")
        cluster.start(2)
        cluster.members("promote", 2)
        self.assertEqual(cluster.ask(2, "GET", "a"), b"1")
        cluster.stop()

        # Without a membership change, neither side can tell which of them is wrong.
        cluster.list_nodes(1, [1, 2])
        again = self.again(cluster, {}, start=(1, 2))
        for node, says in ((1, "node=2 says=3 own=2"), (2, "node=1 says=2 own=3")):
            again.wait(lambda: f"reason=founders {says}" in again.log(node), "a refusal")
        self.assertEqual([again.status(node)["term"] for node in (1, 2)], [0, 0])

    def test_snapshot_and_wal(self):
        cluster = self.cluster()
        cluster.ask(1, "SET", "a", "1")
        nodes = [cluster.place(node) for node in cluster.nodes()]
        self.assertEqual(len(cluster.control("snapshot", *nodes).splitlines()), 3)
        for node in cluster.nodes():
            status = cluster.status(node)
            self.assertGreaterEqual(status["snapshot"], 3)
            self.assertLessEqual(status["snapshot"], status["applied"])
        cluster.stop()
        for words in (["dump", nodes[0]], ["verify", nodes[0]], ["explain", nodes[0]],
                      ["verify", "--json", nodes[0]], ["verify", self.home]):
            one = execute(OCTO_WAL, *words)
            other = octoctl("wal", *words)
            self.assertEqual(one.returncode, other.returncode)
            self.assertEqual(one.stdout, other.stdout)
            self.assertEqual(one.stderr, other.stderr.replace("octoctl wal:", "octo-wal:"))

    def test_usage(self):
        for words in (["backup"], ["backup", "x"], ["backup", "-o", "x"], ["restore"], ["snapshot"],
                      ["recover"], ["recover", "x"], ["recover", "-o", "x"],
                      ["restore", "--config", "/nothing", "x"], ["wal"], ["wal", "what", "x"]):
            with self.subTest(words):
                done = octoctl(*words)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertEqual(done.stderr.count("\n"), 1)


if __name__ == "__main__":
    unittest.main()
