#!/usr/bin/env python3
"""Three nodes on loopback that ship files to each other: examples/ship.c, as its first comment says.

usage: test_ship.py ship octoctl [unittest arguments]

OCTO_SHIP_MB: megabytes of the large file (128).
"""
import hashlib
import json
import os
import pathlib
import random
import tempfile
import time
import unittest

from harness import WAIT_SECONDS, FolderCase, execute, free_ports, take_paths, wait_for

SHIP, OCTOCTL = take_paths(2)
MEGABYTES = int(os.environ.get("OCTO_SHIP_MB", "128"))
FOOTER = 40  # behind the bytes of a part: magic and version 8, content 8, size 8, durable 8, checksum 8


class Ship(FolderCase):
    def setUp(self):
        self.port = free_ports(3)[0]
        self.nodes = {}
        for number in (1, 2, 3):
            self.start(number)
        self.assertEqual(self.nodes[3].ask("nothing"), "nobody has it")  # there is a leader

    def start(self, number):
        self.nodes[number] = self.spawn(SHIP, number, self.port, stderr=self.home / f"{number}.log")

    def written(self, number):
        """Bytes that the node has given to the system so far, to files and sockets."""
        return int(pathlib.Path(f"/proc/{self.nodes[number].pid}/io").read_text().split("wchar:")[1].split()[0])

    def file(self, name, size):
        """A file that no two places of are alike; returns its hash."""
        block = random.Random(size).randbytes(min(size, 1 << 20))
        digest = hashlib.blake2b(digest_size=32)
        with open(self.home / name, "wb") as out:
            for at in range(0, size, 1 << 20):
                piece = (at.to_bytes(8, "little") + block)[:min(size - at, 1 << 20)]
                out.write(piece)
                digest.update(piece)
        return digest.hexdigest()

    def term(self):
        done = execute(OCTOCTL, "status", "--json", "ship-data/1", cwd=self.home, status=0)
        return json.loads(done.stdout)["term"]

    def fact(self, node, name, digest):
        """Every node knows it, a moment later."""
        wait_for(lambda: self.nodes[node].ask(name) == digest, f"node {node} knows the hash of {name}")

    def part(self):
        """How much of the large file would outlive a kill of node 2."""
        try:
            with open(self.home / "ship-data/at-2/large.part", "rb") as part:
                part.seek(-FOOTER, os.SEEK_END)
                footer = part.read()
        except OSError:
            return 0
        return int.from_bytes(footer[24:32], "little") if footer.startswith(b"octpart\x01") else 0

    def test_files_of_all_sizes(self):
        for size in (0, 1, 131072, 131073, 5_000_000):
            digest = self.file(f"file-{size}", size)
            self.assertEqual(self.nodes[1].ask(f"2 file-{size}"), f"file-{size}: complete")
            self.assertEqual((self.home / f"ship-data/at-2/file-{size}").read_bytes(),
                             (self.home / f"file-{size}").read_bytes())
            self.fact(3, f"file-{size}", digest)
        # What was there is replaced; and what cannot go says why.
        (self.home / "file-1").write_text("another")
        self.assertEqual(self.nodes[3].ask("2 file-1"), "file-1: complete")
        self.assertEqual((self.home / "ship-data/at-2/file-1").read_text(), "another")
        self.assertEqual(sorted(path.name for path in (self.home / "ship-data/at-2").glob("*.part")), [])
        self.assertEqual(self.nodes[1].ask("2 no-such-file"), "no-such-file: not found")
        self.assertEqual(self.nodes[1].ask("1 file-1"), "file-1: value out of range")
        self.assertEqual(self.nodes[1].ask("2 ship-data"), "ship-data: value out of range")
        (self.home / "ship-data/at-3").write_text("no folder")
        self.assertEqual(self.nodes[1].ask("3 file-1"), "file-1: refused")

    def test_goes_on_after_a_kill_beside_requests(self):
        size = MEGABYTES << 20
        digest = self.file("large", size)
        term = self.term()
        began = time.monotonic()
        self.nodes[1].tell("2 large")
        wait_for(lambda: self.part() >= size // 4, "a quarter of the file")
        self.nodes[2].end()
        there = self.part()
        self.assertGreater(there, 0)
        self.assertEqual(self.nodes[3].ask("nothing"), "nobody has it")  # if node 2 led, another one does by now
        self.start(2)
        # Node 3 is asked meanwhile: the leader answers it in time, and stays.
        waits = []
        while not (self.home / "ship-data/at-2/large").exists():
            asked = time.monotonic()
            self.assertEqual(self.nodes[3].ask("nothing"), "nobody has it")
            waits.append(time.monotonic() - asked)
            self.assertLess(time.monotonic() - began, 2 * WAIT_SECONDS, "it does not go on")
        self.assertEqual(self.nodes[1].stdout.readline(), "large: complete\n")
        took = time.monotonic() - began
        self.assertLess(self.written(2), size - there + (8 << 20), "what was there came again")
        self.fact(3, "large", digest)
        waits.sort()
        print(f"\n{MEGABYTES} MB in {took:.1f} s with a restart, {there >> 20} MB of it before; {len(waits)} reads meanwhile: "
              f"median {waits[len(waits) // 2] * 1000:.2f} ms, 99 % {waits[len(waits) * 99 // 100] * 1000:.1f} ms")
        self.assertLess(waits[len(waits) // 2], 0.1)
        self.assertIn(self.term(), (term, term + 1))  # + 1: node 2 led, and was killed


class Simulated(unittest.TestCase):
    """The same program through faults, and the key of scenarios."""

    def simulate(self, *words):
        done = execute(SHIP, "sim", *words)
        return done.returncode, done.stdout + done.stderr

    def scenario(self, lines):
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as scenario:
            scenario.write("name: mine\nsummary: A test\nmix: none\n" + lines)
            scenario.flush()
            return self.simulate("--scenario", scenario.name, "--seed", "3", "--ops", "50")

    def test_whole_clusters(self):
        self.assertEqual(self.simulate("--scenario", "shipments", "--seeds", "1..12", "-q"), (0, ""))

    def test_key(self):
        status, said = self.scenario("nodes: 1\nworkload:\n  shipments: 2\n")
        self.assertEqual(status, 1)
        self.assertIn("the scenario wants shipments, and there is one node", said)
        status, said = self.scenario("workload:\n  shipments: 201\n")
        self.assertEqual(status, 2)
        self.assertIn(":5: 'shipments' needs", said)


if __name__ == "__main__":
    unittest.main()
