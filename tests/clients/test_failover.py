#!/usr/bin/env python3
"""Takes unmodified client libraries through a kill of every node, with TLS, a password and default timeouts.

usage: test_failover.py octod octoctl [--libraries DIR] [unittest arguments]

Without --libraries, the client is the redis-py of this interpreter. With it, the versions that this folder pins are
installed in DIR with pip, npm and go.

A client gets the certificate, the password and the ports. It finds a node through Sentinel, checks that a change aborts
a transaction, and then repeats two things until its standard input ends: INCR with a request ID, and a transaction that
adds one to `watched` by WATCH, GET and SET, and to `transactions` by INCR. It prints how many calls and transactions
succeeded. This script increments both keys meanwhile, so they differ if WATCH misses a write.
"""
import pathlib
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "cli"))

from octo_cluster import Client, Cluster  # noqa: E402

PASSWORD = "secret"
OCTOD = OCTOCTL = LIBRARIES = None


class Case(unittest.TestCase):
    def connect(self, cluster, node):
        client = Client(cluster.ports[node], 60)
        try:
            client.socket = self.tls.wrap_socket(client.socket, server_hostname="127.0.0.1")
            client("AUTH", PASSWORD)
        except BaseException:
            client.close()
            raise
        return client

    def advance(self, cluster, process):
        """Waits for twenty more calls, and competes with the client meanwhile."""
        with cluster.wait(lambda: self.connect(cluster, min(cluster.processes)), "a connection", 60) as client:
            def calls():
                time.sleep(0.03)
                client.socket.sendall(b"MULTI\r\nINCR watched\r\nINCR transactions\r\n")
                self.assertEqual([client.receive() for _ in range(3)], [b"OK", b"QUEUED", b"QUEUED"])
                client("EXEC")
                return int(client("GET", "calls") or 0)
            first = cluster.wait(lambda: process.poll() is not None or calls(), "the first call", 90)
            cluster.wait(lambda: process.poll() is not None or calls() >= first + 20, "twenty calls", 90)
        self.assertIsNone(process.poll())

    def explain(self, _):
        print((self.path / "client.log").read_text()[-3000:])

    def check(self, *command):
        self.path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=octo", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "tls.key",
                        "-out", "tls.crt"], cwd=self.path, check=True, capture_output=True)
        (self.path / "password").write_text(PASSWORD + "\n")
        (self.path / "password").chmod(0o600)
        self.tls = ssl.create_default_context(cafile=self.path / "tls.crt")
        cluster = Cluster(OCTOD, OCTOCTL, self.path, patient=False,
                          settings="tls-certificate: tls.crt\ntls-key: tls.key\npassword-file: password\n")
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.leader()
        with cluster.wait(lambda: self.connect(cluster, 1), "a connection", 60) as client:
            cluster.wait(lambda: client("TYPE", "calls"), "the cluster serves", 60)
        log = self.enterContext(open(self.path / "client.log", "w", encoding="utf-8"))
        process = self.enterContext(subprocess.Popen(
            [*command, self.path / "tls.crt", PASSWORD, *map(str, cluster.ports.values())], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=log))
        self.addCleanup(process.kill)

        self.advance(cluster, process)
        for node in [*cluster.nodes()] * (1 if LIBRARIES is None else 2):
            cluster.end(node)
            self.advance(cluster, process)
            cluster.start(node)
            cluster.wait(lambda: cluster.status(node)["leader"], f"node {node} is back", 60)
        calls, commits = map(int, process.communicate(timeout=90)[0].split())
        with self.connect(cluster, 1) as client:
            counts = cluster.wait(lambda: client("MGET", "calls", "watched", "transactions"), "the counters", 60)
        self.assertEqual(int(counts[0]), calls)
        self.assertEqual(counts[1], counts[2])
        self.assertGreater(commits, 0)
        print(f"{calls} calls, {commits} transactions", file=sys.stderr)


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


if __name__ == "__main__":
    OCTOD, OCTOCTL, *arguments = sys.argv[1:]
    if arguments[:1] == ["--libraries"]:
        LIBRARIES = pathlib.Path(arguments[1]).resolve()
        del arguments[:2]
        shutil.copytree(HERE, LIBRARIES, dirs_exist_ok=True)
    unittest.main(argv=[sys.argv[0], *arguments], defaultTest="Installed" if LIBRARIES is None else "Pinned",
                  verbosity=2)
