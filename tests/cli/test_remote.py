#!/usr/bin/env python3
"""docs/kernel/library.md with real processes: SESSION, ONCE and AWAIT at octod, and the work queue of examples/.

usage: test_remote.py OCTOD OCTOCTL QUEUE [unittest arguments]
"""
import bisect
import collections
import json
import signal
import socket
import sys
import time
import unittest

from harness import ROOT, FolderCase, execute, free_ports, take_paths, wait_for
from octo_cluster import Client, Cluster, Failure, metrics

OCTOD, OCTOCTL, QUEUE = take_paths(3)
WORKER = ROOT / "examples/queue_worker.py"
HOUR_MS = 3600000


def repeated(client, *words):
    """Repeats a request that is safe to repeat until it has a definite outcome."""
    def attempt():
        try:
            return [client(*words)]
        except Failure as error:
            if not str(error).startswith(("UNKNOWN", "CLUSTERDOWN", "LOADING")):
                raise
    return wait_for(attempt, f"an outcome of {words[0]}")[0]


class Case(FolderCase):
    def refused(self, beginning, client, *words):
        with self.assertRaises(Failure) as caught:
            repeated(client, *words)
        self.assertTrue(str(caught.exception).startswith(beginning), (words, caught.exception))


class Octod(Case):
    def begin(self, count, settings=""):
        self.cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, count, settings))
        self.metrics = dict(enumerate(free_ports(count), 1))
        for node, port in self.metrics.items():
            self.cluster.start(node, flags=("--metrics-listen", str(port)))
        return self.cluster.leader()

    def client(self, node):
        return self.enterContext(self.cluster.client(node))

    def parked(self, node, count):
        wait_for(lambda: metrics(self.metrics[node])["octo_clients_awaiting"] == count, f"{count} clients wait")

    def test_a_retry_at_another_node_gets_the_first_reply(self):
        leader = self.begin(3)
        first, second, third = map(self.client, (leader, leader % 3 + 1, (leader + 1) % 3 + 1))
        session = repeated(first, "SESSION")
        self.assertEqual(repeated(first, "ONCE", session, 1, "INCR", "n"), 1)
        first.send("ONCE", session, 2, "INCR", "n")
        self.cluster.end(leader)
        for client in (second, third):  # These two race.
            client.send("ONCE", session, 2, "INCR", "n")
        for client in (second, third):
            try:
                self.assertEqual(client.receive(), 2)
            except Failure as error:
                self.assertRegex(str(error), "^(UNKNOWN|CLUSTERDOWN)")
            self.assertEqual(repeated(client, "ONCE", session, 2, "INCR", "n"), 2)
        self.refused("SUPERSEDED", second, "ONCE", session, 1, "INCR", "n")
        for client in (second, third):
            self.assertEqual([client("MULTI"), client("INCR", "n"), client("ECHO", "x"), client("GET", "n")],
                             [b"OK"] + 3 * [b"QUEUED"])
            self.assertEqual(client("ONCE", session, 7, "EXEC"), [3, b"x", b"3"])
            self.refused("SUPERSEDED", client, "ONCE", session, 5, "INCR", "n")  # It has never been sent.
        self.refused("ERR this sequence number was used", second, "ONCE", session, 7, "INCR", "n")
        self.assertEqual(repeated(second, "ONCE", session, 8, "GET", "n"), b"3")
        self.assertEqual(second("INCR", "n"), 4)
        self.assertEqual(repeated(third, "ONCE", session, 8, "GET", "n"), b"3")

    def test_a_watched_transaction_is_repeated(self):
        node = self.begin(1)
        client, other = self.client(node), self.client(node)
        session = repeated(client, "SESSION")
        self.cluster.wait(lambda: other("TYPE", "n"), "the cluster has WATCH")

        def increment(sequence, disturbed):
            client("WATCH", "n")
            value = int(client("GET", "n") or 0)
            if disturbed:
                other("INCRBY", "n", 10)
            self.assertEqual([client("MULTI"), client("SET", "n", value + 1)], [b"OK", b"QUEUED"])
            return client("ONCE", session, sequence, "EXEC"), client("GET", "n")

        self.assertEqual([increment(1, False), increment(1, True), increment(2, True), increment(2, False),
                          increment(3, False)],
                         [([b"OK"], b"1"), ([b"OK"], b"11"), (None, b"21"), (None, b"21"), ([b"OK"], b"22")])
        self.assertEqual(client("AWAIT", 0, 0, "TYPE", "n")[1], b"string")

    def test_the_longest_transaction_is_executed_once(self):
        client = self.client(self.begin(1, "request-bytes-max: 4KiB\n"))
        session = repeated(client, "SESSION")

        def too_large(size):
            client("MULTI")
            try:
                return client("SET", "k", "v" * size) != b"QUEUED"
            except Failure as error:
                self.assertRegex(str(error), "^TOOLARGE")
                return True
            finally:
                client("DISCARD")

        value = b"v" * (bisect.bisect(range(1 << 20), False, key=too_large) - 1)
        self.assertEqual([client("MULTI"), client("SET", "k", value)], [b"OK", b"QUEUED"])
        self.assertEqual(client("ONCE", session, 2**63 - 1, "EXEC"), [b"OK"])
        self.assertEqual(client("STRLEN", "k"), len(value))

    def test_sessions_end(self):
        client = self.client(self.begin(1, "request-timeout: 2s\nsession-timeout: 2s\n"))
        closed, idle = repeated(client, "SESSION"), repeated(client, "SESSION")
        self.assertEqual(repeated(client, "SESSION", "CLOSE", closed), b"OK")
        self.refused("SESSIONGONE", client, "ONCE", closed, 1, "INCR", "n")
        time.sleep(2.1)  # the session expires
        self.refused("SESSIONGONE", client, "ONCE", idle, 1, "INCR", "n")
        self.assertIsNone(client("GET", "n"))

    def test_bad_input(self):
        client = self.client(self.begin(1))
        session = repeated(client, "SESSION").decode()
        client("SET", "n", 0)  # This opens the connection's own session, with one of the next numbers.
        index, check = session.split("-")
        for wrong in ("", "7", index, "-" + check, "0-" + check, session + "0", "9" * 20 + "-" + check,
                      *(f"{int(index) + step}-{check}" for step in (1, 2, 3))):
            self.refused("SESSIONGONE", client, "ONCE", wrong, 1, "INCR", "n")
            self.refused("SESSIONGONE", client, "SESSION", "CLOSE", wrong)
        for words in (("ONCE", session, 0, "INCR", "n"), ("ONCE", session, "x", "INCR", "n"),
                      ("ONCE", session, 2**63, "INCR", "n"), ("ONCE", session, 1), ("ONCE", session, 1, "INCR"),
                      ("ONCE", session, 1, "PING"), ("ONCE", session, 1, "EXEC"), ("ONCE", session, 1, "x" * 300),
                      ("ONCE", session, 1, "ONCE", session, 2, "INCR", "n"), ("SESSION", "OPEN"),
                      ("AWAIT", 0, 1, "INCR", "n"), ("AWAIT", "", 1, "GET", "n"), ("AWAIT", "g", 1, "GET", "n"),
                      ("AWAIT", "0" * 17, 1, "GET", "n"), ("AWAIT", 0, -1, "GET", "n"), ("AWAIT", 0, 1, "GET"),
                      ("AWAIT", 0, HOUR_MS + 1, "GET", "n"), ("PROPOSE", "x"), ("QUERY", "x")):
            self.refused("ERR", client, *words)
        for words in (("SESSION",), ("ONCE", session, 1, "INCR", "n"), ("AWAIT", 0, 1, "GET", "n")):
            self.assertEqual([client("MULTI"), client("INCR", "n")], [b"OK", b"QUEUED"])
            self.refused("ERR", client, *words)
            self.refused("EXECABORT", client, "ONCE", session, 1, "EXEC")
        self.assertEqual([client("MULTI"), client("INCR", "n")], [b"OK", b"QUEUED"])
        self.refused("SESSIONGONE", client, "ONCE", "7", 1, "EXEC")
        client.socket.sendall(f"GET n\r\nonce {session} 1 incr n\r\nINCR n\r\nawait 0 0 get n\r\nPING\r\n".encode())
        replies = [client.receive() for _ in range(5)]
        self.assertEqual(replies[:3] + [replies[3][1], replies[4]], [b"0", 1, 2, b"2", b"PONG"])

    def test_await(self):
        leader = self.begin(3)
        near, far = leader % 3 + 1, (leader + 1) % 3 + 1
        writer, waiter = self.client(far), self.client(near)
        tag, value = repeated(waiter, "AWAIT", 0, HOUR_MS, "GET", "k")
        self.assertIsNone(value)
        began = time.monotonic()
        self.assertEqual(repeated(waiter, "AWAIT", tag, 200, "GET", "k"), [tag, None])
        self.assertGreaterEqual(time.monotonic() - began, 0.2)

        crowd = [self.client(near) for _ in range(200)]
        for client in crowd:
            client.send("AWAIT", tag, HOUR_MS, "GET", "k")
        self.parked(near, 200)
        for client in crowd[100:]:
            client.close()
        self.parked(near, 100)
        repeated(writer, "SET", "other", 1)
        repeated(writer, "SET", "k", "v")
        for client in crowd[:100]:
            tag, value = client.receive()
            self.assertEqual(value, b"v")

        waiter.send("AWAIT", tag, HOUR_MS, "GET", "k")
        self.parked(near, 1)
        waiter.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(waiter.receive(), [tag, b"v"])

        writer.send("AWAIT", tag, HOUR_MS, "GET", "k")
        crowd[0].send("AWAIT", tag, HOUR_MS, "GET", "k")
        self.parked(far, 1)
        self.cluster.end(leader)
        self.cluster.wait(lambda: self.cluster.leader() != leader, "another leader")
        self.assertEqual(self.cluster.end(far, signal.SIGTERM), 0)
        self.assertNotIn("stopped-early", self.cluster.log(far))
        self.assertRaisesRegex(Failure, "^(LOADING|CLUSTERDOWN)", writer.receive)
        self.assertRaisesRegex(Failure, "^CLUSTERDOWN", crowd[0].receive)

    def test_await_sees_a_key_expire(self):
        client = self.client(self.begin(1))
        repeated(client, "SET", "lock", "mine", "PX", 300)
        tag, value = 0, b"mine"
        while value == b"mine":
            tag, value = client("AWAIT", tag, HOUR_MS, "GET", "lock")
        self.assertIsNone(value)


class Queue(Case):
    PASSWORD = "sesame"

    def start(self, name, *words):
        return self.spawn(*words, stdout=self.home / f"{name}.out", stderr=self.home / f"{name}.err",
                          variables={"QUEUE_PASSWORD": self.PASSWORD})

    def lines(self, name):
        return (self.home / f"{name}.out").read_text().split("\n")[:-1]

    def leader(self, node):
        done = execute(OCTOCTL, "status", "--json", self.home / "queue-data" / str(node), status=0)
        return json.loads(done.stdout)["leader"]

    def test_workers_outlive_the_leader(self):
        port = free_ports(6)[0]
        nodes = {node: self.start(node, QUEUE, node, port) for node in (1, 2, 3)}
        wait_for(lambda: all(self.lines(node) for node in nodes), "the nodes have applied entries")
        with Client(port + 3) as client:
            self.refused("NOAUTH", client, "PROPOSE", "add x")
            client("AUTH", self.PASSWORD)
            for words in (("GET", "k"), ("PROPOSE", ""), ("PROPOSE", "x", "y"), ("MULTI",), ("WATCH", "k"),
                          ("AWAIT", 0, 1, "PROPOSE", "add x"), ("ONCE", "1", 1, "QUERY", "free")):
                self.refused("ERR", client, *words)
            self.refused("TOOLARGE", client, "PROPOSE", b"x" * (2**20 + 1))
            self.assertEqual(repeated(client, "PROPOSE", "done 1", "FREES"), b"gone")
            self.assertEqual(repeated(client, "QUERY", b"x" * 2**20), b"invalid")
            self.assertEqual([client("READONLY"), client("QUERY", "free")], [b"OK", b"0"])
            names = client("COMMAND", "LIST")
            self.assertEqual([name in names for name in (b"propose", b"get", b"multi")], [True, False, False])

        wait_for(lambda: self.leader(1) != 0, "a leader")
        leader = self.leader(1)
        order = (leader, leader % 3 + 1, (leader + 1) % 3 + 1)  # All clients begin at the node that will die.
        program = (sys.executable, WORKER, "--nodes", ",".join(f"127.0.0.1:{port + 2 + node}" for node in order))
        jobs = [f"image-{number}" for number in range(300)]
        for name in "ab":
            self.start(name, *program, "work")
        producer = self.start("producer", *program, "add", *jobs)
        wait_for(lambda: len(self.lines("producer")) >= 30, "the first jobs")
        nodes[leader].kill()
        self.assertEqual(producer.wait(), 0, (self.home / "producer.err").read_text())
        self.assertEqual(self.lines("producer"), [str(number) for number in range(1, 301)])
        for node in order[1:]:  # The callback `applied` makes each node print this.
            wait_for(lambda: self.lines(node)[-1].endswith("done 300"), "all jobs are done")
            self.assertEqual(self.lines(node)[-1], "added 300 taken 300 done 300")
        self.assertEqual(collections.Counter(self.lines("a") + self.lines("b")),
                         collections.Counter(f"job {n}: {text}" for n, text in enumerate(jobs, 1)))
        self.assertEqual(nodes[order[1]].end(signal.SIGTERM), 0)

    def test_the_state_machine_passes_the_simulator(self):
        done = execute(QUEUE, "--host", "server", "--seeds", "1..20", "--ops", "200", "-q")
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))


if __name__ == "__main__":
    unittest.main(verbosity=2)
