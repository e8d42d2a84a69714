#!/usr/bin/env python3
"""Tests what real nodes tell Redis clients, and runs the recipes of docs/kernel/clients.md with redis-py.

usage: test_discovery.py octod octoctl [unittest arguments]
"""
import concurrent.futures
import re
import signal
import time
import unittest

import redis

from harness import ROOT, FolderCase, free_ports, take_paths
from octo_cluster import Client, Cluster, Failure

OCTOD, OCTOCTL = take_paths(2)
MANUAL = ROOT / "docs/kernel/clients.md"


def fields(reply):
    return dict(zip(reply[::2], reply[1::2]))


class Case(FolderCase):
    def begin(self, count=3, **options):
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, count, **options))
        cluster.start()
        clients = {node: self.enterContext(cluster.wait(lambda: cluster.client(node), "a connection"))
                   for node in cluster.nodes()}
        for client in clients.values():
            cluster.wait(lambda: client("TYPE", "k") and client("ROLE")[0] == b"master", "the node serves")
        return cluster, clients


class Nodes(Case):
    def test_a_node_names_itself_while_it_is_ready(self):
        cluster, clients = self.begin(patient=False)
        for node, client in clients.items():
            port = b"%d" % cluster.ports[node]
            self.assertEqual(client("SENTINEL", "get-master-addr-by-name", "any"), [b"127.0.0.1", port])
            master, = map(fields, client("SENTINEL", "MASTERS"))
            self.assertEqual([master[name] for name in (b"name", b"port", b"flags", b"num-other-sentinels")],
                             [b"mymaster", port, b"master", b"2"])
            for kind in "SENTINELS", "REPLICAS":
                self.assertEqual({int(fields(other)[b"port"]) for other in client("SENTINEL", kind, "any")},
                                 set(cluster.ports.values()) - {int(port)})
        cluster.end(2)
        cluster.end(3)
        began = time.monotonic()
        self.assertRaisesRegex(Failure, "^(UNKNOWN|CLUSTERDOWN)", clients[1], "INCR", "n")
        self.assertTrue(2.4 < time.monotonic() - began < 9)
        asker = self.enterContext(cluster.client(1))
        cluster.wait(lambda: asker("SENTINEL", "get-master-addr-by-name", "any") is None, "no master")
        self.assertIn(b"s_down", fields(asker("SENTINEL", "MASTER", "any"))[b"flags"])
        self.assertEqual(asker("ROLE")[0], b"slave")
        asker("CLIENT", "SETINFO", "lib-name", "Lettuce")
        self.assertEqual({int(asker("SENTINEL", "get-master-addr-by-name", "any")[1]) for _ in range(50)},
                         {cluster.ports[2], cluster.ports[3]})

    def test_nodes_announce_a_loss_and_send_clients_away(self):
        cluster, clients = self.begin(settings="request-timeout: 2s\n")
        port, = free_ports(1)
        cluster.restart(1, "--sentinel-listen", port)

        def sentinel():
            client = self.enterContext(Client(port))
            self.assertEqual(client("ROLE"), [b"sentinel", [b"mymaster"]])
            return client

        subscriber = cluster.wait(sentinel, "the Sentinel port")
        own = [b"127.0.0.1", b"%d" % cluster.ports[1]]
        self.assertEqual(subscriber("SENTINEL", "get-master-addr-by-name", "locks"), own)
        subscriber("SUBSCRIBE", "+switch-master")
        idle, stale, monitor = (self.enterContext(cluster.client(1)) for _ in range(3))
        cluster.wait(lambda: idle("SET", "k", "v"), "a write")
        stale("READONLY")
        cluster.wait(lambda: stale("GET", "k"), "a stale read")
        cluster.end(3)
        switch = b" ".join([b"locks 127.0.0.1 %d" % cluster.ports[3], *own])
        cluster.wait(lambda: subscriber.receive() == [b"message", b"+switch-master", switch], "the switch")

        cluster.end(2)
        self.assertRaises(ConnectionError, idle.receive)
        self.assertRaises(ConnectionError, sentinel)
        self.assertRaisesRegex(Failure, "^(UNKNOWN|CLUSTERDOWN)", stale, "SET", "k", "w")
        self.assertEqual([stale("GET", "k"), monitor("ROLE")[0]], [b"v", b"slave"])
        self.assertRaisesRegex(Failure, "^CLUSTERDOWN", monitor, "GET", "k")
        self.assertRaises(ConnectionError, monitor.receive)

    def test_a_failed_watch_leaves_nothing_in_the_pool(self):
        cluster, _ = self.begin(1, settings="request-bytes-max: 4KiB\n")
        pool = redis.Redis("127.0.0.1", cluster.ports[1])
        self.addCleanup(pool.close)
        self.assertRaisesRegex(redis.ResponseError, "TOOLARGE", pool.transaction, lambda _: None, "k" * 50000)
        cluster.wait(lambda: cluster.status(1)["clients"]["connections"] == 1, "the connection closes")
        self.assertEqual(pool.pipeline().set("other", 1).get("other").execute(), [True, b"1"])

    def test_reports_do_not_keep_others_waiting(self):
        cluster, clients = self.begin(1)
        greedy = self.enterContext(cluster.client(1))
        greedy("CONFIG", "RESETSTAT")
        cluster.processes[1].pause()  # It then reads both connections in one iteration.
        greedy.socket.sendall(b"CLIENT REPLY OFF\r\n" + b"COMMAND DOCS\r\n" * 2000 + b"CLIENT REPLY ON\r\n")
        clients[1].socket.sendall(b"GET k\r\nINFO stats\r\n")
        cluster.processes[1].send_signal(signal.SIGCONT)
        self.assertIsNone(clients[1].receive())
        self.assertLess(int(re.search(rb"commands_processed:(\d+)", clients[1].receive())[1]), 2000)
        self.assertEqual(greedy.receive(), b"OK")

    def test_info_names_the_leader_except_after_a_referral(self):
        cluster, clients = self.begin(settings="election-timeout: 1s\n")

        def says_master(node, *sections):
            return b"role:master" in cluster.ask(node, "INFO", *sections)

        def follower_is_master_once():
            node = cluster.leader() % 3 + 1
            clients[node]("SENTINEL", "get-master-addr-by-name", "any")
            return [says_master(node, "replication"), says_master(node), says_master(node)] == [False, True, False]

        cluster.wait(follower_is_master_once, "one INFO after a referral")
        clients[1].socket.sendall(b"SET a 1 EX 1000\r\nSET b 1\r\n")
        cluster.wait(lambda: b"keys=2,expires=1," in clients[2]("INFO", "keyspace"), "the keys are counted")

    def test_watch_spans_nodes_and_leaders(self):
        cluster, clients = self.begin()
        leader = cluster.leader()
        calm, disturbed = (client for node, client in clients.items() if node != leader)
        self.assertEqual([calm("WATCH", "a"), disturbed("WATCH", "b")], [b"OK", b"OK"])
        self.assertEqual([clients[leader]("SET", "b", 1), clients[leader]("DEL", "b")], [b"OK", 1])
        cluster.end(leader)
        cluster.leader()
        for client, result in (calm, [1]), (disturbed, None):
            self.assertEqual([client("MULTI"), client("INCR", "n"), client("EXEC")], [b"OK", b"QUEUED", result])

    def test_the_reply_limit_rises_once_every_node_has_it(self):
        cluster, clients = self.begin()
        value = b"v" * 600000
        self.assertEqual([clients[1]("SET", key, value) for key in "ab"], [b"OK", b"OK"])
        for node in cluster.nodes():
            with cluster.client(3) as client:
                self.assertRaisesRegex(Failure, "reply-bytes-max", client, "MGET", "a", "b")
            cluster.restart(node, "--reply-bytes-max", "2MiB")
            cluster.wait(lambda: cluster.status(node)["leader"], "the node is back")
        for node in cluster.nodes():
            with cluster.client(node) as client:
                cluster.wait(lambda: client("MGET", "a", "b") == [value, value], "both values")


class Recipes(Case):
    def setUp(self):
        self.cluster, _ = self.begin(1)
        self.redis = redis.Redis("127.0.0.1", self.cluster.ports[1])
        self.addCleanup(self.redis.close)
        self.recipes = {}
        for code in re.findall(r"```python\n(.*?)```", MANUAL.read_text().partition("\n## Recipes\n")[2], re.S):
            exec(code, self.recipes)

    def test_scripts_are_refused_with_a_pointer(self):
        lock = self.redis.lock("lock", timeout=1000)
        self.assertTrue(lock.acquire())
        self.assertRaisesRegex(redis.ResponseError, "recipes .* clients.md", lock.release)

    def test_locks(self):
        acquire, extend, release = (self.recipes[name] for name in ("acquire", "extend", "release"))
        first = acquire(self.redis, "lock", "a", 600000)
        self.assertIsNone(acquire(self.redis, "lock", "b", 600000))
        self.assertFalse(extend(self.redis, "lock", "b", 1) or release(self.redis, "lock", "b"))
        self.assertTrue(extend(self.redis, "lock", "a", 1))
        self.assertGreater(self.cluster.wait(lambda: acquire(self.redis, "lock", "b", 600000), "expiry"), first)
        self.assertFalse(release(self.redis, "lock", "a"))
        self.assertTrue(acquire(self.redis, "lock", "b", 600000))  # A repeat is harmless.
        self.assertTrue(release(self.redis, "lock", "b"))

        def increment(token):
            self.cluster.wait(lambda: acquire(self.redis, "lock", token, 600000), "the lock")
            self.redis.set("n", int(self.redis.get("n") or 0) + 1)
            release(self.redis, "lock", token)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(increment, map(str, range(20))))
        self.assertEqual(self.redis.get("n"), b"20")

    def test_fencing_numbers_rise_across_a_restore(self):
        acquire, release = self.recipes["acquire"], self.recipes["release"]
        cluster, backup = self.cluster, self.home / "backup"
        cluster.control("backup", cluster.place(1), "-o", backup)
        self.redis.incrby("lock:fence", 10 ** 7)  # Each attempt counts, also one that fails.
        numbers = []
        for token in map(str, range(50)):
            numbers.append(acquire(self.redis, "lock", token, 600000))
            release(self.redis, "lock", token)
        cluster.stop()
        cluster.place(1).rename(self.home / "old")
        cluster.control("restore", "--config", cluster.config(1), backup)
        cluster.serve()
        with redis.Redis("127.0.0.1", cluster.ports[1]) as client:
            numbers.append(acquire(client, "lock", "after", 600000))
        self.assertEqual(numbers, sorted(set(numbers)))

    def test_leader_election(self):
        campaign = self.recipes["campaign"]
        self.assertGreater(campaign(self.redis, "leader", "a", 600000), time.monotonic())
        self.assertEqual(campaign(self.redis, "leader", "b", 600000), 0)
        until = campaign(self.redis, "leader", "a", 300)
        self.cluster.wait(lambda: campaign(self.redis, "leader", "b", 600000), "the next leader")
        self.assertTrue(0 < until < time.monotonic())
        self.assertEqual(campaign(self.redis, "leader", "a", 600000), 0)

    def test_counters(self):
        counter = self.recipes["Counter"](self.redis)
        self.assertEqual(counter.add("n", 2), 2)
        execute, lost = self.redis.execute_command, [redis.ResponseError("UNKNOWN"), redis.ConnectionError()]

        def lose_replies(*words):
            reply = execute(*words)
            if lost:
                raise lost.pop()
            return reply
        self.redis.execute_command = lose_replies
        self.assertEqual((counter.add("n", 3), lost), (5, []))
        self.redis.set("n", "text")
        self.assertRaisesRegex(redis.ResponseError, "not an integer", counter.add, "n", 1)
        allowed = self.recipes["allowed"]
        self.assertEqual([allowed(self.redis, "rate", 2, 600000) for _ in range(3)], [True, True, False])
        self.assertGreater(self.redis.pttl("rate"), 0)


if __name__ == "__main__":
    unittest.main()
