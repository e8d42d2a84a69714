#!/usr/bin/env python3
"""Takes unmodified client libraries through kills and partitions of their node, with TLS and a password.

usage: test_failover.py octod octoctl [--libraries DIR] [unittest arguments]

Without --libraries, the client is the redis-py of this interpreter. With it, the versions that this folder pins are
installed in DIR with pip, npm, go, mvn and cargo. Each must write again within the limits of docs/kernel/clients.md.

A client gets the certificate, the password and the ports. It finds a node through Sentinel, checks that a change aborts
a transaction, and then repeats two things until its standard input ends: INCR with a request ID, and a transaction that
adds one to `watched` by WATCH, GET and SET, and to `transactions` by INCR. It prints how many calls and transactions
succeeded. This script increments both keys meanwhile, so they differ if WATCH misses a write.
"""
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "cli"))
sys.path.insert(0, str(HERE.parent / "cluster"))

from harness import FolderCase, free_ports  # noqa: E402
from octo_cluster import Client, Cluster, certify  # noqa: E402
from ways import Ways  # noqa: E402

PASSWORD = "secret"
KILL_SECONDS, PARTITION_SECONDS = 5, 15
OCTOD = OCTOCTL = LIBRARIES = None


class Case(FolderCase):
    def connect(self, cluster, node):
        client = Client(cluster.ports[node])
        try:
            client.socket = self.tls.wrap_socket(client.socket, server_hostname="127.0.0.1")
            client("AUTH", PASSWORD)
            client("CLIENT", "SETNAME", "test")
        except BaseException:
            client.close()
            raise
        return client

    def advance(self, cluster, process, node):
        """Waits for twenty more calls, and competes with the client meanwhile. Returns when the second one was seen:
        the first may have been sent before a fault."""
        def calls():
            time.sleep(0.03)  # the pace of the competing writes
            if process.poll() is not None:
                raise RuntimeError("the client has ended")
            try:
                client.socket.sendall(b"MULTI\r\nINCR watched\r\nINCR transactions\r\n")
                self.assertEqual([client.receive() for _ in range(3)], [b"OK", b"QUEUED", b"QUEUED"])
                client("EXEC")
                return int(client("GET", "calls") or 0)
            except ConnectionError:  # On a busy host, an election can last until the node sends its clients away.
                client.socket, client.bytes = self.enterContext(self.connect(cluster, node)).socket, b""
                raise

        with cluster.wait(lambda: self.connect(cluster, node), "a connection") as client:
            first = cluster.wait(calls, "the first call")
            cluster.wait(lambda: calls() >= first + 2, "two calls")
            resumed = time.monotonic()
            cluster.wait(lambda: calls() >= first + 20, "twenty calls")
        return resumed

    def node_in_use(self, cluster):
        def is_used(node):
            with self.connect(cluster, node) as client:
                return re.search(rb"name=(?!test).* idle=0 .* cmd=(once|incr|watch|get|multi|exec) ",
                                 client("CLIENT", "LIST"))
        return cluster.wait(lambda: next(filter(is_used, cluster.nodes()), None), "the client's node")

    def fail_over(self, cluster, process, fault, leads):
        """Returns the seconds that the client needs after a fault of its node, which `leads` or not."""
        node = self.node_in_use(cluster)
        other = node % 3 + 1
        cluster.lead(node if leads else other)
        links = [pair for peer in cluster.nodes() if peer != node for pair in ((node, peer), (peer, node))]
        began = time.monotonic()
        if fault == "kill":
            cluster.end(node)
        else:
            self.ways.change(*links, is_open=False)
        seconds = self.advance(cluster, process, other) - began
        if fault == "kill":
            self.start(cluster, node)
        else:
            self.ways.change(*links, is_open=True)
        cluster.wait(lambda: cluster.status(node)["leader"] == cluster.status(other)["leader"] != 0, "the node is back")
        return seconds

    def start(self, cluster, node):
        cluster.start(node, flags=("--sentinel-listen", str(self.sentinels[node - 1])))

    def explain(self, _):
        print((self.home / "client.log").read_text()[-3000:])

    def check(self, *command, sentinel_port=False, kill_seconds=KILL_SECONDS):
        certify(self.home, "tls")
        (self.home / "password").write_text(PASSWORD + "\n")
        (self.home / "password").chmod(0o600)
        self.tls = ssl.create_default_context(cafile=self.home / "tls.crt")
        self.ways, self.sentinels = self.enterContext(Ways()), free_ports(3)
        settings = "tls-certificate: tls.crt\ntls-key: tls.key\npassword-file: password\n"
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 3, settings, self.ways.between, patient=False))
        for node in cluster.nodes():
            self.start(cluster, node)
        cluster.leader()
        with cluster.wait(lambda: self.connect(cluster, 1), "a connection") as client:
            cluster.wait(lambda: client("TYPE", "calls"), "the cluster serves")
        ports = self.sentinels if sentinel_port else cluster.ports.values()
        process = self.spawn(*command, self.home / "tls.crt", PASSWORD, *ports, stderr=self.home / "client.log")

        self.advance(cluster, process, 1)
        seconds = {fault: max(self.fail_over(cluster, process, fault, leads) for leads in (True, False))
                   for fault in ("kill", "partition")}
        calls, commits = map(int, process.communicate()[0].split())
        with self.connect(cluster, 1) as client:
            counts = cluster.wait(lambda: client("MGET", "calls", "watched", "transactions"), "the counters")
        self.assertEqual(int(counts[0]), calls)
        self.assertEqual(counts[1], counts[2])
        self.assertGreater(commits, 0)
        print(f"{calls} calls, {commits} transactions; at most {seconds['kill']:.1f} s after a kill, "
              f"{seconds['partition']:.1f} s after a partition", file=sys.stderr)
        if LIBRARIES is not None:
            self.assertLess(seconds["kill"], kill_seconds)
            self.assertLess(seconds["partition"], PARTITION_SECONDS)


class Installed(Case):
    def test_redis_py(self):
        self.check(sys.executable, HERE / "client.py")


class Pinned(Case):
    @staticmethod
    def install(*command):
        subprocess.run(command, cwd=LIBRARIES, check=True, stdout=subprocess.DEVNULL)

    def need(self, program):
        if shutil.which(program) is None:
            self.skipTest(f"{program} is not installed")

    def test_redis_py(self):
        if not (LIBRARIES / "venv/bin/pip").exists():
            self.install(sys.executable, "-m", "venv", "venv")
        self.install("venv/bin/pip", "install", "--quiet", "--requirement", "requirements.txt")
        self.check(LIBRARIES / "venv/bin/python", HERE / "client.py")

    def node(self, library):
        self.need("npm")
        self.install("npm", "install", "--no-audit", "--no-fund", "--ignore-scripts")
        self.check("node", LIBRARIES / "client.js", library)

    def test_ioredis(self):
        self.node("ioredis")

    def test_node_redis(self):
        self.node("node-redis")

    def test_go_redis(self):
        self.need("go")
        self.install("go", "build", "-o", "go-client", "client.go")
        self.check(LIBRARIES / "go-client")

    def test_redis_rs(self):
        self.need("cargo")
        self.install("cargo", "build", "--quiet", "--target-dir", "target")
        self.check(LIBRARIES / "target/debug/client", sentinel_port=True)

    def java(self, library, **options):
        self.need("mvn")
        self.need("javac")
        self.install("mvn", "--quiet", "--batch-mode", "dependency:build-classpath", "-Dmdep.outputFile=jars")
        jars = (LIBRARIES / "jars").read_text()
        self.install("javac", "-cp", jars, "Client.java")
        self.check("java", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}:{LIBRARIES}", "Client", library, **options)

    def test_jedis(self):
        self.java("jedis")

    def test_lettuce(self):
        self.java("lettuce")

    def test_lettuce_master_replica(self):
        self.java("master-replica", kill_seconds=KILL_SECONDS + 5)  # It waits 5 s before it acts on a message.


if __name__ == "__main__":
    OCTOD, OCTOCTL, *arguments = sys.argv[1:]
    if arguments[:1] == ["--libraries"]:
        LIBRARIES = pathlib.Path(arguments[1]).resolve()
        del arguments[:2]
        shutil.copytree(HERE, LIBRARIES, dirs_exist_ok=True)
    unittest.main(argv=[sys.argv[0], *arguments], defaultTest="Installed" if LIBRARIES is None else "Pinned",
                  verbosity=2)
