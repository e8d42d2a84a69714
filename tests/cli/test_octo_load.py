#!/usr/bin/env python3
"""octo-load against a cluster, a Redis server, and servers that answer what the tests want.

usage: test_octo_load.py octo-load octo-check octod octoctl [unittest arguments]
"""
import json
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
import unittest

from harness import ROOT, WORK_SECONDS, FolderCase, connect, execute, free_ports, take_paths, wait_for
from octo_cluster import Cluster

OCTO_LOAD, OCTO_CHECK, OCTOD, OCTOCTL = take_paths(4)


def octo_load(*words, status=0):
    return execute(OCTO_LOAD, *words, status=status)


def load(*words):
    """What it counted."""
    return json.loads(octo_load("--json", *words).stdout)


class Operation:
    """A line of a history."""

    def __init__(self, line):
        question, self.result = line.split(" = ")
        client, invoked, returned, self.kind, self.key, *self.values = question.split(" ")
        self.client, self.invoked = int(client), int(invoked)
        self.returned = None if returned == "-" else int(returned)


class History:
    def __init__(self, path):
        lines = path.read_text().splitlines()
        assert lines[0] == "octo-history 1"
        self.comments = [line for line in lines if line.startswith("#")]
        self.operations = [Operation(line) for line in lines[1:] if not line.startswith("#")]

    def check(self, test):
        """What every history must hold, whatever the servers did."""
        clients = {}
        for operation in self.operations:
            clients.setdefault(operation.client, []).append(operation)
        for operations in clients.values():
            operations.sort(key=lambda each: each.invoked)
            for before, after in zip(operations, operations[1:]):
                test.assertIsNotNone(before.returned, "a client went on without an answer")
                test.assertLessEqual(before.returned, after.invoked)
        written = [each.values[-1] for each in self.operations if each.values]
        test.assertEqual(len(set(written)), len(written))
        for each in self.operations:
            test.assertEqual(each.returned is None, each.result == "?")


# ---- Its use -------------------------------------------------------------------------------------


class Usage(FolderCase):
    def test_help_and_manual_know_the_same_flags(self):
        flags = set(re.findall(r"^  (?:-\w, )?(--[a-z-]+)", octo_load("--help").stdout, re.M))
        self.assertGreater(len(flags), 10)
        manual = (ROOT / "docs/octo-load.1.scd").read_text()
        self.assertEqual(set(re.findall(r"^(?:\*-\w\*, )?\*(--[a-z-]+)\*", manual, re.M)), flags)

    def test_a_line_that_is_wrong_is_refused(self):
        for words, mention in (
                (("--connect", "7001"), "HOST:PORT"), (("--connect", "127.0.0.1:1,"), "HOST:PORT"),
                (("--connect", ",".join(["127.0.0.1:1"] * 17)), "at most 16"),
                (("--mix", "get=1,get=2"), "once at most"), (("--mix", "incr=1"), "get, set, cas"),
                (("--mix", "get=0"), "above 0"), (("--rate", "5/m"), "5000/s"),
                (("--at", "random"), "leader, spread or first"), (("--read", "old"), "stale"),
                (("--time", "5"), "a time"), (("--clients", "0"), "1 to 100000"),
                (("--password-file", "/nowhere"), "/nowhere"), (("more",), "unexpected")):
            with self.subTest(words):
                done = octo_load(*words, status=2)
                self.assertEqual((done.stdout, done.stderr.count("\n")), ("", 1), done.stderr)
                self.assertIn(mention, done.stderr)

    def test_a_history_that_cannot_be_written(self):
        port, = free_ports(1)
        errors = octo_load("--connect", f"127.0.0.1:{port}", "--history", self.home / "no/h", status=3).stderr
        self.assertIn("No such file", errors)

    def test_output_that_cannot_be_written(self):
        mock = Mock(self, lambda words: b"+OK\r\n")
        with open("/dev/full", "w") as full:
            done = execute(OCTO_LOAD, "--connect", mock.address, "--mix", "set=1", "--time", "100ms", stdout=full)
        self.assertEqual(done.returncode, 3)
        self.assertIn("standard output", done.stderr)
        errors = octo_load("--connect", mock.address, "--mix", "set=1", "--time", "100ms",
                           "--history", "/dev/full", status=3).stderr
        self.assertIn("incomplete", errors)

    def test_a_history_on_standard_output(self):
        mock = Mock(self, lambda words: b"+OK\r\n")
        for name in "-", "/dev/stdout":
            done = octo_load("--connect", mock.address, "--mix", "set=1", "--time", "100ms", "--json",
                             "--history", name)
            (self.home / "history").write_text(done.stdout)
            self.assertEqual(len(History(self.home / "history").operations), json.loads(done.stderr)["operations"])

    def test_nobody_listens(self):
        ports = free_ports(2)
        errors = octo_load("--connect", ",".join(f"127.0.0.1:{port}" for port in ports), status=3).stderr
        for port in ports:
            self.assertIn(f"127.0.0.1:{port}: connection refused", errors)


# ---- Servers that answer what a test wants -------------------------------------------------------


class Mock:
    """answer(words) gives the bytes for a command; None: nothing more is said."""

    def __init__(self, test, answer):
        self.answer = answer
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=100)
        self.address = "127.0.0.1:%d" % self.listener.getsockname()[1]
        test.addCleanup(self.listener.close)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self.serve, args=(connection,), daemon=True).start()

    def serve(self, connection):
        with connection, connection.makefile("rb") as commands:
            try:
                while line := commands.readline():
                    words = []
                    for _ in range(int(line[1:])):
                        size = int(commands.readline()[1:])
                        words.append(commands.read(size + 2)[:-2])
                    answer = self.greet(words) or self.answer(words)
                    if answer is None:
                        break
                    connection.sendall(answer)
            except OSError:
                pass

    @staticmethod
    def greet(words):
        return {b"PING": b"+PONG\r\n", b"INFO": b"$0\r\n\r\n"}.get(words[0])


class Mocked(FolderCase):
    def load(self, answer, *words):
        """Sets only; the counts, and what was recorded."""
        history = self.home / "history"
        mock = Mock(self, answer)
        counts = load("--connect", mock.address, "--clients", 1, "--mix", "set=1", "--at", "first",
                      "--time", "500ms", "--history", history, *words)
        recorded = History(history)
        recorded.check(self)
        self.assertEqual(len(recorded.operations), counts["operations"])
        return counts, recorded

    def test_servers_that_speak_something_else(self):
        for greeting in (b"HTTP/1.1 400 Bad Request\r\n\r\n", b"SSH-2.0-OpenSSH_9.2\r\n"):
            mock = Mock(self, None)
            mock.greet = lambda words, greeting=greeting: greeting
            errors = octo_load("--connect", mock.address, status=3).stderr
            self.assertIn("does not speak the Redis protocol", errors)
            self.assertIn(greeting.split(b"\r")[0].decode(), errors)

    def test_a_server_that_says_nothing(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            address = "127.0.0.1:%d" % listener.getsockname()[1]
            errors = octo_load("--connect", address, status=3).stderr
            self.assertIn(f"{address}: no answer", errors)

    def test_what_errors_mean(self):
        for error, fate in ((b"CLUSTERDOWN no leader", "failed"), (b"TRYAGAIN later", "failed"),
                            (b'ERR no "such" thing', "failed"), (b"UNKNOWN who knows", "unknown"),
                            (b"FORGOTTEN it was done", "unknown"), (b"NEWCODE what", "unknown")):
            with self.subTest(error):
                counts, recorded = self.load(lambda words, error=error: b"-" + error + b"\r\n")
                self.assertGreater(counts[fate], 0)
                self.assertEqual(counts[fate], counts["operations"])
                self.assertEqual(counts["errors"], {error.decode(): counts["operations"]})
                self.assertEqual({each.result for each in recorded.operations},
                                 {"?" if fate == "unknown" else "failed"})
                self.assertGreaterEqual(counts["longest_gap_ms"], 500)

    def test_an_answer_to_another_question(self):
        count = 0

        def answer(_):
            nonlocal count
            count += 1
            return b":7\r\n" if count % 5 == 0 else b"+OK\r\n"
        counts, recorded = self.load(answer)
        self.assertGreater(counts["unknown"], 0)
        self.assertGreater(counts["ok"], counts["unknown"])
        self.assertEqual(counts["errors"], {"it sent a reply without a request": counts["unknown"]})
        others = max(each.client for each in recorded.operations) - 1
        self.assertIn(counts["unknown"] - others, (0, 1)) # the last one may have none after it

    def test_answers_that_do_not_come(self):
        over = threading.Event()
        self.addCleanup(over.set)
        counts, recorded = self.load(lambda words: over.wait() and None, "--timeout", "2s", "--time",
                                     "5s")
        self.assertEqual(counts["unknown"], counts["operations"])
        self.assertGreater(len(recorded.operations), 1)
        self.assertIn("no answer in time", counts["errors"])

    def test_latencies_count_from_when_an_operation_was_due(self):
        stalled = []

        def answer(_):
            if not stalled:
                stalled.append(True)
                time.sleep(1)  # the length of the stall
            return b"+OK\r\n"
        counts, _ = self.load(answer, "--rate", "200/s", "--time", "2s")
        self.assertEqual(counts["ok"] + counts["unsent"], 400)
        self.assertGreater(counts["p99_us"], 500000) # one answer came late, and many had to wait


# ---- Real ones -----------------------------------------------------------------------------------


@unittest.skipUnless(shutil.which("redis-server"), "redis-server is not installed")
class Redis(FolderCase):
    def test_a_redis_server(self):
        port, = free_ports(1)
        self.spawn("redis-server", "--port", port, "--bind", "127.0.0.1", "--save", "", "--requirepass", "secret",
                   stdout=subprocess.DEVNULL)
        wait_for(lambda: connect(port), "redis-server listens", retry=(OSError,)).close()
        (self.home / "password").write_text("secret\n")
        (self.home / "wrong").write_text("guess\n")
        at = ("--connect", f"localhost:{port}", "--time", "500ms")
        self.assertIn("--password-file", octo_load(*at, status=3).stderr)
        self.assertIn("WRONGPASS", octo_load(*at, "--password-file", self.home / "wrong", status=3).stderr)
        told = (*at, "--password-file", self.home / "password")
        self.assertIn("READONLY was refused", octo_load(*told, "--read", "stale", status=3).stderr)
        counts = load(*told, "--mix", "get=40,set=40,append=10,del=10", "--pipeline", 5)
        self.assertEqual((counts["failed"], counts["unknown"]), (0, 0))
        self.assertEqual(set(counts["kinds"]), {"get", "set", "append", "del"})
        self.assertEqual(counts["ok"], sum(kind["ok"] for kind in counts["kinds"].values()))
        self.assertLessEqual(counts["p50_us"], counts["p99_us"])
        self.assertLessEqual(counts["p99_us"], counts["max_us"])
        counts = load(*told, "--mix", "cas=1") # which Redis 7 has not
        self.assertEqual(counts["errors"], {"ERR syntax error": counts["failed"]})


class Octod(FolderCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home))
        self.leader = self.cluster.serve()
        self.history = self.home / "history"

    def nodes(self):
        return "--connect", ",".join(f"127.0.0.1:{port}" for port in self.cluster.ports.values())

    def recorded(self, counts):
        """The history, which must be whole and linearizable."""
        history = History(self.history)
        history.check(self)
        self.assertEqual(len(history.operations), counts["operations"])
        execute(OCTO_CHECK, self.history, status=0)
        return history

    def served(self, counts):
        """Operations by node."""
        return {node: counts["nodes"][f"127.0.0.1:{port}"]["ok"]
                for node, port in self.cluster.ports.items()}

    def test_a_history_of_all_kinds(self):
        counts = load(*self.nodes(), "--clients", 8, "--keys", 3, "--value-bytes", 1, "--time", "1s",
                      "--mix", "get=40,set=30,cas=20,append=5,del=5", "--history", self.history)
        self.assertEqual(counts["ok"], counts["operations"], counts)
        self.assertEqual(self.served(counts)[self.leader], counts["ok"])
        recorded = self.recorded(counts)
        results = {(each.kind, each.result) for each in recorded.operations}
        self.assertLessEqual({("set", "ok"), ("cas", "ok"), ("cas", "no"), ("del", "1"), ("get", "-")},
                             results)
        written = {each.values[-1] for each in recorded.operations if each.kind == "set"}
        self.assertTrue(any(each.kind == "get" and each.result in written
                            for each in recorded.operations))

    def test_every_node_and_stale_reads(self):
        counts = load(*self.nodes(), "--clients", 6, "--at", "spread", "--read", "stale",
                      "--time", "500ms", "--history", self.history)
        self.assertTrue(all(self.served(counts).values()), counts)
        recorded = History(self.history)
        stale = [line for line in recorded.comments if line.startswith("# stale: ")]
        self.assertEqual(len(stale), counts["kinds"]["get"]["operations"])
        self.assertEqual({each.kind for each in recorded.operations}, {"set"})

    def test_it_follows_the_leader(self):
        process = self.spawn(OCTO_LOAD, *self.nodes(), "--json", "--clients", 8, "--time", f"{WORK_SECONDS}s", "--keys",
                             10000000, "--history", self.history)
        with self.cluster.client(self.leader) as client:
            self.cluster.wait(lambda: client("DBSIZE") > 0, "writes")
        self.cluster.end(self.leader)
        successor = self.cluster.leader()
        with self.cluster.client(successor) as client:
            self.cluster.wait(lambda: b"\nconnected_clients:10\r" in client("INFO", "clients"),
                              "all clients at the next leader, one that asks, and this one")
            keys = client("DBSIZE")
            self.cluster.wait(lambda: client("DBSIZE") > keys, "writes there")
        process.send_signal(signal.SIGINT)
        counts = json.loads(process.communicate()[0])
        self.assertEqual(process.returncode, 0)
        served = self.served(counts)
        self.assertGreater(served[self.leader], 0)
        self.assertGreater(served[successor], 0)
        self.assertGreater(counts["nodes"][f"127.0.0.1:{self.cluster.ports[self.leader]}"]["broken"], 0)
        self.recorded(counts)


if __name__ == "__main__":
    unittest.main()
