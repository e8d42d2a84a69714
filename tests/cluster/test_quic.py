#!/usr/bin/env python3
"""Real nodes with `transport: quic`: a cluster moves from TCP to QUIC and back under load, falls back to TCP without
UDP, and reports its metrics.

usage: test_quic.py BUILD [unittest arguments]
"""
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request

import bounds
import delays
from judge import judge, same_everywhere
from rig import Cluster, Programs, Rig, free_ports

PROGRAMS: Programs
QUIC = ("--transport", "quic")


def settle(cluster: Cluster, over_quic: set[int]) -> None:
    """Waits until exactly these nodes use QUIC with each other, and every node has applied a write of its own."""
    def settled(node: int) -> bool:
        with cluster.client(node) as client:
            client("SET", "settled", node)
        wanted = len(over_quic) - 1 if node in over_quic else 0
        return bool(cluster.status(node)["transport"].get("quic_peers", 0) == wanted)
    cluster.wait(lambda: all(map(settled, cluster.nodes())), f"QUIC among the nodes {over_quic}", 60)


class Quic(unittest.TestCase):
    def setUp(self) -> None:
        self.path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="octo-quic-")))

    def cluster(self) -> Cluster:
        cluster = Cluster(PROGRAMS.path("octod"), PROGRAMS.path("octoctl"), self.path)
        self.addCleanup(cluster.stop)
        return cluster

    def test_to_quic_and_back_under_load(self) -> None:
        cluster = self.cluster()
        cluster.start()
        settle(cluster, set())
        history = self.path / "history"
        load = self.enterContext(subprocess.Popen(
            [PROGRAMS.path("octo-load"), "--connect", ",".join(f"127.0.0.1:{port}" for port in cluster.ports.values()),
             "--at", "spread", "--clients", "12", "--rate", "300", "--keys", "40", "--mix", "get=50,set=40,cas=10",
             "--time", "120s", "--seed", "1", *delays.flags(bounds.SERVED, history)],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        try:
            cluster.wait(lambda: cluster.status(1)["applied"] > 50, "the load")
            over_quic: set[int] = set()
            # A node that is killed cannot close its QUIC connections, so its peers must notice by themselves.
            for node, number in zip((1, 2, 3, 1, 2, 3), (signal.SIGTERM,) * 3 + (signal.SIGKILL, signal.SIGTERM) * 2):
                over_quic ^= {node}
                cluster.end(node, number)
                cluster.start(node, flags=QUIC if node in over_quic else ())
                settle(cluster, over_quic)
            cluster.wait(lambda: delays.enough(history), "enough operations", 60)
        finally:
            load.send_signal(signal.SIGINT)
            answer, errors = load.communicate(timeout=60)
        self.assertEqual(load.returncode, 0, errors)
        delays.check(answer, history, bounds.SERVED)
        self.assertEqual(judge(PROGRAMS, history), "")
        self.assertEqual(same_everywhere(cluster), "")

    def test_a_follower_catches_up_with_messages_of_many_datagrams(self) -> None:
        cluster = self.cluster()
        cluster.start(flags=QUIC)
        settle(cluster, {1, 2, 3})
        cluster.end(3, signal.SIGTERM)
        with cluster.client(1) as client:
            cluster.wait(lambda: client("SET", "large", os.urandom(500000)), "a write", 60)
        cluster.start(3, flags=QUIC)
        settle(cluster, {1, 2, 3})
        self.assertEqual(same_everywhere(cluster), "")

    def test_tcp_serves_where_udp_does_not_pass(self) -> None:
        with Rig(PROGRAMS, self.path, "transport: quic\n") as rig:  # Without `udp`, its proxies relay only TCP.
            rig.cluster.start()
            settle(rig.cluster, set())

    def test_metrics_and_garbage(self) -> None:
        cluster = self.cluster()
        port, = free_ports(1)
        cluster.start(1, flags=(*QUIC, "--metrics-listen", str(port)))
        cluster.start(2, 3, flags=QUIC)
        settle(cluster, {1, 2, 3})
        with socket.socket(type=socket.SOCK_DGRAM) as stranger:
            for size in range(1, 21):
                stranger.sendto(bytes(size), ("127.0.0.1", cluster.node_ports[1]))

        def metrics() -> dict[str, float]:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as page:
                lines = [line.split() for line in page.read().decode().splitlines() if not line.startswith("#")]
            return {name: float(value) for name, value in lines}
        cluster.wait(lambda: metrics()['octo_quic_datagrams_dropped_total{reason="garbage"}'] == 20, "the count")
        cluster.wait(lambda: sum(name.startswith("octo_quic_rtt") for name in metrics()) == 4, "all connections")
        found = metrics()
        for peer in (2, 3):
            self.assertEqual(found[f'octo_peer_quic{{peer="{peer}"}}'], 1)
            labels = f'{{peer="{peer}",connection="consensus"}}'
            self.assertGreater(found["octo_quic_rtt_seconds" + labels], 0)
            self.assertGreater(found["octo_quic_congestion_window_bytes" + labels], 2000)
            self.assertLess(found["octo_quic_packets_lost_total" + labels],
                            found["octo_quic_packets_sent_total" + labels])

    def test_errors(self) -> None:
        cluster = self.cluster()
        with socket.socket(type=socket.SOCK_DGRAM) as taken:
            taken.bind(("127.0.0.1", cluster.node_ports[1]))
            for name, told in (("quic", "cannot listen for QUIC at UDP"), ("udp", "transport wants tcp or quic")):
                done = subprocess.run([cluster.octod, "--config", cluster.config(1), "--transport", name],
                                      capture_output=True, text=True, timeout=60)
                self.assertEqual(done.returncode, 2)
                self.assertIn(told, done.stderr)


if __name__ == "__main__":
    PROGRAMS = Programs(pathlib.Path(sys.argv.pop(1)))
    unittest.main(verbosity=2)
