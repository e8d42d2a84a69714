#!/usr/bin/env python3
"""Real nodes with `transport: quic`: a cluster moves from TCP to QUIC and back under load, falls back to TCP without
UDP, and reports its metrics.

usage: test_quic.py BUILD [unittest arguments]
"""
import os
import signal
import socket
import unittest

import bounds
from judge import same_everywhere, under_load
from rig import Cluster, FolderCase, Programs, Rig, execute, free_ports, metrics

PROGRAMS = Programs.given()
QUIC = ("--transport", "quic", "--allow-old-ngtcp2")


def settle(cluster: Cluster, over_quic: set[int]) -> None:
    """Waits until exactly these nodes use QUIC with each other, and every node has applied a write of its own."""
    def settled(node: int) -> bool:
        cluster.ask(node, "SET", "settled", node)
        wanted = len(over_quic) - 1 if node in over_quic else 0
        return bool(cluster.status(node)["transport"].get("quic_peers", 0) == wanted)
    cluster.wait(lambda: all(map(settled, cluster.nodes())), f"QUIC among the nodes {over_quic}")


class Quic(FolderCase):
    def cluster(self) -> Cluster:
        return self.enterContext(PROGRAMS.cluster(self.home))

    def test_to_quic_and_back_under_load(self) -> None:
        cluster = self.cluster()
        cluster.start()
        settle(cluster, set())
        with under_load(PROGRAMS, cluster, cluster.ports.values(), bounds.SERVED, "--clients", 12, "--rate", 300,
                        "--mix", "get=50,set=40,cas=10"):
            cluster.wait(lambda: cluster.status(1)["applied"] > 50, "the load")
            over_quic: set[int] = set()
            # A node that is killed cannot close its QUIC connections, so its peers must notice by themselves.
            for node, number in zip((1, 2, 3, 1, 2, 3), (signal.SIGTERM,) * 3 + (signal.SIGKILL, signal.SIGTERM) * 2):
                over_quic ^= {node}
                cluster.end(node, number)
                cluster.start(node, flags=QUIC if node in over_quic else ())
                settle(cluster, over_quic)

    def test_a_follower_catches_up_with_messages_of_many_datagrams(self) -> None:
        cluster = self.cluster()
        cluster.start(flags=QUIC)
        settle(cluster, {1, 2, 3})
        cluster.end(3, signal.SIGTERM)
        cluster.insist(1, "SET", "large", os.urandom(500000))
        cluster.start(3, flags=QUIC)
        settle(cluster, {1, 2, 3})
        self.assertEqual(same_everywhere(cluster), "")

    def test_tcp_serves_where_udp_does_not_pass(self) -> None:
        with Rig(PROGRAMS, self.home, "") as rig:  # Without `udp`, its proxies relay only TCP.
            rig.cluster.start(flags=QUIC)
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
        cluster.wait(lambda: metrics(port)['octo_quic_datagrams_dropped_total{reason="garbage"}'] == 20, "the count")
        cluster.wait(lambda: sum(name.startswith("octo_quic_rtt") for name in metrics(port)) == 4, "all connections")
        found = metrics(port)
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
            for name, told in (("quic", "cannot listen for QUIC at UDP"), ("udp", "transport needs tcp or quic")):
                done = execute(cluster.octod, "--config", cluster.config(1), *QUIC[2:], "--transport", name, status=2)
                self.assertIn(told, done.stderr)
            old = execute("pkg-config", "--atleast-version=1", "libngtcp2").returncode != 0
            done = execute(cluster.octod, "--config", cluster.config(1), *QUIC[:2], status=2)
            self.assertIn("set allow-old-ngtcp2" if old else "cannot listen for QUIC at UDP", done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
