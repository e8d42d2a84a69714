#!/usr/bin/env python3
"""octod authenticates, and exchanges messages in two lanes, with a peer that is built on quic-go, in both roles.
It needs Go, which fetches the modules of quic_go/go.mod.

usage: test_quic_interop.py BUILD [unittest arguments]
"""
import json
import pathlib
import subprocess
import tempfile
import unittest

from rig import Programs, execute

PROGRAMS = Programs.given()


class QuicInterop(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.peer = PROGRAMS.build.resolve() / "quic-go-peer"
        subprocess.run(["go", "build", "-buildvcs=false", "-o", cls.peer, "."], check=True,
                       cwd=pathlib.Path(__file__).parent / "quic_go")

    def meet(self, mode: str) -> "subprocess.CompletedProcess[str]":
        """octod is node 1 of two, and the peer is node 2."""
        self.cluster = cluster = self.enterContext(PROGRAMS.cluster(self.enterContext(tempfile.TemporaryDirectory()), 2,
                                                                    "transport: quic\nallow-old-ngtcp2: on\n"))
        cluster.start(1)
        cluster.wait(lambda: "transport" in cluster.status(1), "the port for peers")
        port = cluster.node_ports[2 if mode == "listen" else 1]
        runs: list["subprocess.CompletedProcess[str]"] = []

        def accepted() -> bool:
            """For its first second, a node declines a peer that dials from another address than the listed one."""
            runs.append(execute(self.peer, mode, f"127.0.0.1:{port}", cluster.path / "keys/2",
                                cluster.path / "keys/1.pub", "4711", "2", "1"))
            return mode != "dial" or runs[-1].returncode == 0
        cluster.wait(accepted, "the peer is accepted")
        return runs[-1]

    def test_both_roles(self) -> None:
        for mode in ("dial", "listen"):
            with self.subTest(mode):
                done = self.meet(mode)
                self.assertEqual(done.returncode, 0, done.stderr + self.cluster.log(1))
                kernel, answer = done.stdout.splitlines()[:2]
                self.assertRegex(kernel, r"^kernel [1-9]\d+$")
                self.assertIn("error", json.loads(answer.removeprefix("answer ")))  # The cluster has no leader.
                self.assertIn("node-up node=2 transport=quic", self.cluster.log(1))

    def test_noise_must_be_bound_to_the_session(self) -> None:
        done = self.meet("unbound")
        self.assertIn("message authentication failed", done.stderr)
        self.assertNotIn("node-up", self.cluster.log(1))


if __name__ == "__main__":
    unittest.main(verbosity=2)
