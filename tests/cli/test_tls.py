#!/usr/bin/env python3
"""Tests TLS on the client port of a real node.

usage: test_tls.py octod octoctl [unittest arguments]
"""
import datetime
import os
import random
import selectors
import signal
import ssl
import unittest

from harness import FolderCase, connect, execute, free_ports, take_paths
from octo_cluster import Client, Cluster, Failure, certify, metrics_page

OCTOD, OCTOCTL = take_paths(2)


class Tls(FolderCase):
    def setUp(self):
        certify(self.home, "first")
        self.install("first.crt", "first.key")
        self.cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 1,
                                                 "tls-certificate: tls.crt\ntls-key: tls.key\n"))

    def certify_for(self, name, begin, end):
        """Makes a certificate that is valid between two days, counted from now. Returns its end."""
        now = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)
        first, last = (now + datetime.timedelta(days) for days in (begin, end))
        certify(self.home, name)
        (self.home / "issued").write_text("")
        (self.home / "issuer").write_text("[issuer]\ndatabase = issued\npolicy = names\nrand_serial = yes\n"
                                          "[names]\nCN = optional\n")
        for words in (f"req -new -key {name}.key -subj /CN={name} -out request",
                      f"ca -batch -config issuer -name issuer -md sha256 -outdir . -selfsign -keyfile {name}.key "
                      f"-startdate {first:%Y%m%d%H%M%SZ} -enddate {last:%Y%m%d%H%M%SZ} -in request -out {name}.crt"):
            execute("openssl", *words.split(), cwd=self.home, status=0)
        self.install(f"{name}.crt", f"{name}.key")
        return int(last.timestamp())

    def install(self, certificate, key):
        (self.home / "tls.crt").write_bytes((self.home / certificate).read_bytes())
        (self.home / "tls.key").write_bytes((self.home / key).read_bytes())

    def client(self, trusted="first", version=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cafile=self.home / f"{trusted}.crt")
        context.maximum_version = version
        client = self.enterContext(Client(self.cluster.ports[1]))
        client.socket = context.wrap_socket(client.socket, server_hostname="127.0.0.1", suppress_ragged_eofs=False)
        return client

    def reload(self, event):
        before = self.cluster.log(1).count(event)
        self.cluster.processes[1].send_signal(signal.SIGHUP)
        self.cluster.wait(lambda: self.cluster.log(1).count(event) > before, event)

    def test_large_replies_wait_for_a_slow_reader(self):
        self.cluster.serve()
        value = random.Random(1).randbytes(60000)
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            client = self.client(version=version)
            self.assertEqual(client("SET", "key", value), b"OK")
            client.socket.sendall(Client.encode("GET", "key") * 200 + Client.encode("QUIT"))
            self.assertEqual(self.client()("STRLEN", "key"), len(value))
            for _ in range(200):
                self.assertTrue(client.receive() == value)
            self.assertEqual(client.receive(), b"OK")
            self.assertEqual(client.socket.recv(1), b"")  # This raises an error without close_notify.
        self.client().socket.unwrap().close()
        self.assertEqual(self.cluster.end(1, signal.SIGTERM), 0)

    def test_other_protocols_are_refused(self):
        self.cluster.serve()
        good = self.client()
        with self.cluster.client(1) as plain, self.assertRaisesRegex(Failure, "expects TLS"):
            plain("PING")
        for seed in range(50):
            with connect(self.cluster.ports[1]) as stranger:
                stranger.sendall(b"\x16\x03\x01\x00\x40" + random.Random(seed).randbytes(seed * 3))
        altered = self.client()
        self.assertEqual(altered("PING"), b"PONG")
        os.write(altered.socket.fileno(), b"\x17\x03\x03\x00\x20" + bytes(32))
        with self.assertRaises(OSError):
            altered.receive()
        self.assertEqual(good("INCR", "n"), 1)
        self.cluster.wait(lambda: self.cluster.status(1)["clients"]["connections"] == 1, "one connection")

    def test_sighup_reloads_the_certificate(self):
        self.cluster.serve()
        old = self.client()
        certify(self.home, "second")
        self.install("second.crt", "first.key")
        self.reload("not-reloaded")
        self.assertEqual(self.client()("PING"), b"PONG")
        self.install("second.crt", "second.key")
        self.reload(" reloaded")
        self.assertEqual(self.client("second")("PING"), b"PONG")
        with self.assertRaises(ssl.SSLCertVerificationError):
            self.client("first")
        self.assertEqual(old("INCR", "n"), 1)
        self.assertEqual(self.cluster.end(1, signal.SIGTERM), 0)

    def test_the_period_of_validity(self):
        port, = free_ports(1)
        self.certify_for("old", -20, -10)
        self.cluster.serve(flags=("--metrics-listen", str(port)))
        self.assertIn("warning certificate-expired", self.cluster.log(1))
        self.reload(" reloaded")  # Other settings can change meanwhile.
        end = self.certify_for("aging", -80, 10)
        self.reload("warning certificate-expires")
        self.assertIn(f"\nocto_tls_certificate_expiry_timestamp_seconds {end}\n", metrics_page(port))

        self.install("first.crt", "first.key")
        self.reload(" reloaded")
        self.certify_for("early", 10, 20)
        self.reload("is not valid before")
        self.install("old.crt", "old.key")
        self.reload("expired at")
        self.assertEqual(self.client()("PING"), b"PONG")
        self.assertEqual(self.cluster.log(1).count("certificate-expires"), 1)

    def test_sessions_are_resumed(self):
        self.cluster.serve()
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            context = ssl.create_default_context(cafile=self.home / "first.crt")
            context.maximum_version = version
            session = None
            for resumed in False, True, True:
                with Client(self.cluster.ports[1]) as client:
                    client.socket = context.wrap_socket(client.socket, server_hostname="127.0.0.1", session=session)
                    self.assertEqual((client("PING"), client.socket.session_reused), (b"PONG", resumed))
                    session = client.socket.session

    def test_a_client_is_served_among_many_handshakes(self):
        certify(self.home, "tls", ["rsa:3072"])
        self.cluster.serve()
        client, context, hello = self.client("tls"), ssl.create_default_context(), ssl.MemoryBIO()
        with self.assertRaises(ssl.SSLWantReadError):
            context.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="127.0.0.1").do_handshake()
        hello = hello.read()
        crowd = [self.enterContext(connect(self.cluster.ports[1])) for _ in range(200)]
        self.assertEqual(client("PING"), b"PONG")
        self.cluster.wait(lambda: self.cluster.status(1)["clients"]["connections"] == 201, "all are accepted")
        self.cluster.processes[1].pause()  # It then finds all of them waiting.
        for member in crowd:
            member.sendall(hello)
        client.send("SET", "key", 1)
        self.cluster.processes[1].send_signal(signal.SIGCONT)
        self.assertEqual(client.receive(), b"OK")
        with selectors.DefaultSelector() as answered:
            for member in crowd:
                answered.register(member, selectors.EVENT_READ)
            self.assertLess(len(answered.select(0)), len(crowd))
        self.assertTrue(all(member.recv(1) for member in crowd))

    def test_bad_files_are_named(self):
        (self.home / "text").write_text("not a certificate\n")
        for flag, name, message in (("--tls-key", "missing", "tls-key: .*missing: no such file"),
                                    ("--tls-certificate", "keys", "keys is not a file"),
                                    ("--tls-certificate", "text", "text and .*tls.key are not a certificate")):
            done = execute(OCTOD, "--config", self.cluster.config(1), flag, self.home / name, status=2)
            self.assertRegex(done.stderr, message)


if __name__ == "__main__":
    unittest.main()
