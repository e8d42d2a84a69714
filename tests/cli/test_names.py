#!/usr/bin/env python3
"""Tests real nodes with host names and a name server that misbehaves.

usage: test_names.py octod octoctl [unittest arguments]

The test runs in network and mount namespaces of its own. It is skipped (status 77) without the rights for that.
"""
import os
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
import unittest

from harness import FolderCase, connect, execute, free_ports, take_paths
from octo_cluster import Cluster

OCTOD, OCTOCTL = take_paths(2)
HANDSHAKE_SECONDS = 5


class NameServer:
    """Answers from `names`, which maps a name to (delay in seconds or None for never, addresses)."""

    def __init__(self, names):
        self.names = names
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.53", 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            query, client = self.socket.recvfrom(512)
            labels, at = [], 12
            while query[at]:
                labels.append(query[at + 1:at + 1 + query[at]].decode())
                at += query[at] + 1
            delay, addresses = self.names.get(".".join(labels), (0, None))
            records = addresses if addresses and query[at + 1:at + 3] == b"\0\1" else []
            answer = query[:2] + struct.pack(">5H", 0x8180 if addresses else 0x8183, 1, len(records), 0, 0)
            answer += query[12:at + 5]
            for address in records:
                answer += struct.pack(">3HIH", 0xC00C, 1, 1, 1, 4) + socket.inet_aton(address)
            if delay is not None:
                timer = threading.Timer(delay, self.socket.sendto, (answer, client))
                timer.daemon = True
                timer.start()


class Names(FolderCase):
    def test_a_node_listens_at_all_addresses_of_a_name(self):
        path = self.home
        ours = "127.0.0.2", "127.0.0.3"
        (path / "hosts").write_text("".join(f"{address} many\n" for address in ("192.0.2.1", *ours, *ours)))
        (path / "host.conf").write_text("multi on\n")
        (path / "password").write_text("secret\n")
        (path / "password").chmod(0o600)
        execute("mount", "--bind", path / "hosts", "/etc/hosts", status=0)
        self.addCleanup(execute, "umount", "/etc/hosts", status=0)
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, path, 1, "password-file: password\n",
                                            environment=lambda _: {"RESOLV_HOST_CONF": str(path / "host.conf")}))
        ports = dict(zip(("client", "sentinel", "metrics"), free_ports(3)))
        cluster.serve(flags=[word for kind, port in ports.items() for word in (f"--{kind}-listen", f"many:{port}")])
        for address in ours:
            for port in ports.values():
                connect(port, address).close()
        self.assertEqual(cluster.end(1, signal.SIGTERM), 0)

    def test_a_majority_forms_whatever_the_names_do(self):
        path = self.home
        (path / "resolv.conf").write_text("nameserver 127.0.0.53\noptions timeout:30 attempts:1\n")
        execute("mount", "--bind", path / "resolv.conf", "/etc/resolv.conf", status=0)
        self.addCleanup(execute, "umount", "/etc/resolv.conf", status=0)
        slow = (HANDSHAKE_SECONDS + 1, ["127.0.0.9", "127.0.0.1"])  # nothing listens at the first address
        server = NameServer({"n1.test": slow, "n2.test": slow, "n3.test": (None, None)})
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, path))
        for node in (1, 2):
            text = cluster.config(node).read_text()
            for other, port in cluster.node_ports.items():
                text = text.replace(f"127.0.0.1:{port}\n", f"n{other}.test:{port}\n")
            own = "127.0.0.1" if node == 1 else "late.test"
            cluster.config(node).write_text(f"node-listen: {own}:{cluster.node_ports[node]}\n{text}")
        cluster.start(1, 2)

        cluster.wait(lambda: "name-not-resolved address=late.test" in cluster.log(2), "a failed look-up")
        server.names["late.test"] = (0, ["192.0.2.1"])  # the name still belongs to another host
        cluster.wait(lambda: "cannot listen at 192.0.2.1" in cluster.log(2), "a foreign address")
        server.names["late.test"] = (0, ["127.0.0.1"])
        cluster.leader()
        self.assertEqual(cluster.ask(2, "SET", "k", "v"), b"OK")
        self.assertRegex(cluster.log(1), "node-not-reached node=3 address=n3.test:.*name server has not answered")
        self.assertRegex(cluster.log(2), "listens-on-loopback name=late.test address=127.0.0.1")
        self.assertNotIn("node-refused", cluster.log(1))

        began = time.monotonic()
        self.assertEqual(cluster.end(1, signal.SIGTERM), 0)
        self.assertLess(time.monotonic() - began, 10, "the look-up of n3.test still hangs")


if __name__ == "__main__":
    if "OCTO_IN_NAMESPACES" not in os.environ:
        if execute("unshare", "-n", "-m", "ip", "link").returncode != 0:
            print("this test needs the right to create namespaces, and the program ip")
            sys.exit(77)
        sys.exit(subprocess.run(["unshare", "-n", "-m", "--propagation", "private", *sys.orig_argv],
                                env={**os.environ, "OCTO_IN_NAMESPACES": "1"}).returncode)
    execute("ip", "link", "set", "lo", "up", status=0)
    unittest.main()
