#!/usr/bin/env python3
"""Tests what octod tells Prometheus and its log, on real clusters in a temporary directory.

usage: test_metrics.py octod octoctl [unittest arguments]

With promtool on the PATH the page is checked by it, too.
"""
import contextlib
import json
import math
import re
import shutil
import signal
import socket
import time
import unittest
import urllib.error

from harness import ROOT, WAIT_SECONDS, FolderCase, connect, execute, free_ports, http_open, take_paths
from octo_cluster import Cluster, Failure

OCTOD, OCTOCTL = take_paths(2)
SAMPLE = re.compile(r"([a-z_]+)(?:\{([^}]*)\})? (\S+)")


def parse(page):
    """The samples of a page, as {(name, labels): value}; every line has to be as the format says."""
    kinds, samples, last = {}, {}, None
    for line in page.splitlines():
        if line.startswith("# HELP "):
            last = line.split(" ")[2]
            assert last not in kinds and len(line.split(" ", 3)[3]) > 4, line
        elif line.startswith("# TYPE "):
            _, _, name, kind = line.split(" ")
            assert name == last, line
            kinds[name] = kind
        else:
            found = SAMPLE.fullmatch(line)
            assert found, line
            name, labels, value = found.groups()
            family = re.sub("_(bucket|sum|count)$", "", name) if kinds[last] == "histogram" else name
            assert family == last, line
            assert (kinds[last] == "counter") == name.endswith("_total"), line
            assert (name, labels) not in samples, line
            samples[name, labels] = float(value)
    return kinds, samples


class Metrics(FolderCase):
    def cluster(self, count=3, settings="", flags=()):
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, count, settings))
        self.metrics = dict(enumerate(free_ports(count), 1))
        for node in cluster.nodes():
            cluster.start(node, flags=["--metrics-listen", str(self.metrics[node]), *flags])
        return cluster

    def page(self, node):
        with http_open(self.metrics[node]) as answer:
            self.assertEqual(answer.headers["Content-Type"],
                             "text/plain; version=0.0.4; charset=utf-8")
            return answer.read().decode()

    def probe(self, node, path):
        try:
            with http_open(self.metrics[node], path) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def test_a_node_without_a_leader_is_healthy_but_not_ready(self):
        cluster = self.cluster()
        leader = cluster.leader()
        for node in cluster.nodes():
            cluster.wait(lambda node=node: self.probe(node, "/ready") == (200, "ok\n"), "ready")
        left = leader % 3 + 1
        cluster.end(left % 3 + 1)
        cluster.end(leader)
        cluster.wait(lambda: self.probe(left, "/ready")[0] == 503, "not ready")
        self.assertIn("leader", self.probe(left, "/ready")[1])
        self.assertEqual(self.probe(left, "/health"), (200, "ok\n"))

    def test_sighup_rotates_the_password_and_changes_the_log(self):
        for name in ("old", "new"):
            (self.home / name).write_text(f"{name}-secret\n")
            (self.home / name).chmod(0o600)
        cluster = self.cluster(1, "password-file: old\n")
        cluster.leader()
        settings = cluster.config(1).read_text()

        def reload(lines, logged):
            seen = cluster.log(1).count(logged)
            cluster.config(1).write_text(settings.replace("password-file: old\n", lines))
            cluster.processes[1].send_signal(signal.SIGHUP)
            cluster.wait(lambda: cluster.log(1).count(logged) > seen, logged)

        def accepted():
            names = []
            for name in ("old", "new"):
                with cluster.client(1) as client, contextlib.suppress(Failure):
                    client("AUTH", f"{name}-secret")
                    names.append(name)
            return names

        with cluster.client(1) as connected:
            connected("AUTH", "old-secret")
            self.assertEqual(accepted(), ["old"])
            reload("password-file: new\nsecond-password-file: old\n", "reloaded passwords=2")
            self.assertEqual(accepted(), ["old", "new"])
            reload("password-file: missing\n", "not-reloaded")
            self.assertEqual(accepted(), ["old", "new"])
            self.assertEqual(connected("SET", "k", "v"), b"OK")
            reload("password-file: new\nlog-format: json\n", '"reloaded"')
            self.assertEqual(accepted(), ["new"])
            self.assertRaises(ConnectionError, connected, "GET", "k")
        self.assertNotIn("-secret", cluster.log(1))

    def test_the_service_manager_is_notified_with_closed_descriptors(self):
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(self.home / "notify"))
        manager.settimeout(WAIT_SECONDS)
        variables = {"NOTIFY_SOCKET": str(self.home / "notify"), "WATCHDOG_USEC": "200000"}
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 1, environment=lambda node: variables))
        cluster.octod = self.home / "closed"
        cluster.octod.write_text(f'#!/bin/sh\nexec {OCTOD} "$@" <&- >&- 2>&-\n')
        cluster.octod.chmod(0o755)
        cluster.start()
        self.assertEqual([manager.recv(64) for _ in range(3)], [b"READY=1", b"WATCHDOG=1", b"WATCHDOG=1"])
        cluster.processes[1].send_signal(signal.SIGTERM)
        while (state := manager.recv(64)) != b"STOPPING=1":
            self.assertEqual(state, b"WATCHDOG=1")
        self.assertEqual(cluster.processes.pop(1).wait(), 0)

    def test_the_page(self):
        cluster = self.cluster()
        leader = cluster.leader()
        with cluster.client(leader) as client:
            for key in range(100):
                client("SET", f"key{key}", "x")
        for node in cluster.nodes():
            kinds, samples = cluster.wait(
                lambda node=node: (read := parse(self.page(node)))[1]["octo_keys", None] == 100
                and read, "all keys")
            self.assertEqual(samples["octo_role", 'role="leader"'], node == leader)
            self.assertEqual(samples["octo_leader_node", None], leader)
            self.assertGreaterEqual(samples["octo_applied_index", None], 101)
            self.assertGreater(samples["octo_disk_free_bytes", None], 0)
            self.assertGreater(samples["octo_disk_sync_seconds_count", None], 100)
            self.assertLess(abs(samples["process_start_time_seconds", None] - time.time()), 100)
            for name in (name for name, kind in kinds.items() if kind == "histogram"):
                buckets = [value for (of, _), value in samples.items() if of == name + "_bucket"]
                self.assertEqual(buckets, sorted(buckets))
                self.assertEqual(buckets[-1], samples[name + "_count", None])
                self.assertFalse(math.isnan(samples[name + "_sum", None]))
        kinds, samples = parse(self.page(leader))
        self.assertGreaterEqual(samples["octo_requests_total", 'outcome="done"'], 100)
        self.assertGreaterEqual(samples["octo_commit_seconds_count", None], 100)
        self.assertEqual(samples["octo_elections_won_total", None], 1)
        other = leader % 3 + 1
        cluster.wait(lambda: parse(self.page(leader))[1]["octo_peer_match_index",
                                                         f'peer="{other}"'] >= 101, "a match")
        manual = (ROOT / "docs/kernel/monitoring.md").read_text()
        for name in kinds:
            self.assertIn(f"| `{name}`", manual)
        rules = next(block for block in re.findall(r"```yaml\n(.*?)```", manual, re.S)
                     if block.startswith("groups:"))
        for name in re.findall(r"octo_[a-z_]+", rules):
            self.assertIn(re.sub("_(bucket|sum|count)$", "", name), kinds)
        promtool = shutil.which("promtool")
        with self.subTest("promtool"):
            if not promtool:
                self.skipTest("promtool is not installed")
            done = execute(promtool, "check", "metrics", input=self.page(leader))
            self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))
            (self.home / "rules.yaml").write_text(rules)
            execute(promtool, "check", "rules", self.home / "rules.yaml", status=0)

    def connect(self):
        return self.enterContext(connect(self.metrics[1]))

    def answer_to(self, probe, request):
        probe.sendall(request)
        with probe.makefile("rb") as answer:
            return answer.readline()

    def test_idle_clients_do_not_displace_a_probe(self):
        cluster = self.cluster(1, "clients-max: 100\n")
        cluster.leader()
        silent, halfway = self.connect(), self.connect()
        halfway.sendall(b"GET /health HT")
        for _ in range(200):
            self.connect()
        self.assertEqual(self.probe(1, "/health"), (200, "ok\n"))  # The node has accepted them all.
        self.assertIn(b" 200 ", self.answer_to(silent, b"GET /health HTTP/1.1\r\n\r\n"))
        self.assertIn(b" 200 ", self.answer_to(halfway, b"TP/1.1\r\n\r\n"))

    def test_a_request_that_has_arrived_is_answered_at_the_limit_of_connections(self):
        cluster = self.cluster(1)
        cluster.end(1)
        cluster.start(1, descriptors=300, flags=["--metrics-listen", str(self.metrics[1])])
        cluster.wait(lambda: self.probe(1, "/health")[0] == 200, "the HTTP port")
        cluster.processes[1].pause()  # It then accepts all connections before it reads from any.
        probe = self.connect()
        probe.sendall(b"GET /health HTTP/1.1\r\n\r\n")
        idle = [self.connect() for _ in range(100)]
        cluster.processes[1].send_signal(signal.SIGCONT)
        self.assertIn(b" 200 ", self.answer_to(probe, b""))
        self.assertEqual(idle[0].recv(1), b"")

    def test_whoever_asks_harms_nobody(self):
        cluster = self.cluster(1)
        cluster.leader()
        silent = [self.connect() for _ in range(50)]
        for visitor in silent[:10]:
            with contextlib.suppress(OSError):
                visitor.sendall(b"GET /metrics HTTP/1.1\r\nA: ")
        self.assertIn("octo_term", self.page(1))
        endless = self.connect()
        with contextlib.suppress(ConnectionError):  # not a timeout: the node must close the connection
            for _ in range(100):
                endless.sendall(b"A" * 1000)
            self.assertEqual(endless.recv(10), b"")
        for request, status in ((b"GET / HTTP/1.1\r\n\r\n", b"404"), (b"POST /metrics\r\n\r\n", b"405"),
                                (b"\0\xff\r\n\r\n", None), (b"GET /metricsx HTTP/1.0\n\n", b"404"),
                                (b"GET /metrics?a=b HTTP/1.0\r\n\r\n", b"200"),
                                (b"HEAD /metrics HTTP/1.0\r\n\r\n", b"200"), (b"GET \r\n\r\n", b"404")):
            with self.subTest(request):
                visitor = self.connect()
                visitor.sendall(request)
                visitor.shutdown(socket.SHUT_WR)
                answer = b""
                while chunk := visitor.recv(65536):
                    answer += chunk
                self.assertEqual(answer.split(b" ")[1] if answer else None, status)
        self.assertEqual(cluster.ask(1, "SET", "a", "1"), b"OK")
        last = self.connect()
        begun = time.monotonic()
        self.assertEqual(last.recv(10), b"")
        self.assertLess(time.monotonic() - begun, 15)

    def test_the_log_has_no_secrets(self):
        """At its most talkative, whatever goes wrong: no password, key or value."""
        secrets = ["hunter2-the-password", "a-key-of-a-user", "a-value-of-a-user", "wrong-guess"]
        (self.home / "password").write_text(secrets[0] + "\n")
        cluster = self.cluster(settings="password-file: password\nrequest-bytes-max: 64KiB\n",
                               flags=["--log-level", "debug", "--log-format", "json"])
        leader = cluster.leader()
        secrets += [(self.home / "keys" / str(node)).read_text().strip() for node in cluster.nodes()]
        for node in cluster.nodes():
            with cluster.client(node) as client:
                for words in (["AUTH", secrets[3]], ["AUTH", secrets[0]],
                              ["SET", secrets[1], secrets[2]], ["GET", secrets[1]],
                              ["INCR", secrets[1]], [secrets[1], secrets[2]],
                              ["SET", secrets[1], secrets[2] * 10000], ["CLIENT", "SETNAME", "me"]):
                    with contextlib.suppress(Failure):
                        client(*words)
                client.socket.sendall(b"*1\r\n$x" + secrets[2].encode() + b"\r\n")
                with contextlib.suppress(OSError, ConnectionError, AssertionError, Failure):
                    client.receive()
        cluster.control("snapshot", self.home / f"n{leader}")
        self.page(1)
        for node in cluster.nodes():
            cluster.end(node, signal.SIGTERM)
            log = cluster.log(node)
            self.assertGreater(len(log.splitlines()), 20)
            for secret in secrets:
                self.assertNotIn(secret, log)
            for line in log.splitlines():
                record = json.loads(line)
                self.assertEqual(list(record)[:3], ["time", "level", "event"])
                self.assertRegex(record["event"], r"\A[a-z-]+\Z")
            started = next(record for record in map(json.loads, log.splitlines())
                           if record["event"] == "started")
            self.assertEqual((started["node"], started["directory"]),
                             (node, str(self.home / f"n{node}")))

    def test_text_lines_have_fixed_keys(self):
        cluster = self.cluster(1)
        cluster.leader()
        cluster.end(1, signal.SIGTERM)
        for line in cluster.log(1).splitlines():
            self.assertRegex(line, r"\A\S+T\S+Z (error|warning|info|debug) [a-z-]+( [a-z-]+=(\"[^\"]*\""
                                   r"|[^ \"]*))*\Z")


if __name__ == "__main__":
    unittest.main()
