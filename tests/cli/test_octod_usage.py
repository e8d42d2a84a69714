#!/usr/bin/env python3
"""What octod and octoctl say of their use, and what they refuse.

usage: test_octod_usage.py octod octoctl [unittest arguments]
"""
import re
import unittest

from harness import ROOT, FolderCase, execute, take_paths

OCTOD, OCTOCTL = take_paths(2)
GOOD = "cluster-id: 7\nnode-id: 1\ndirectory: n1\nnodes:\n  1: 127.0.0.1:7101\n"


class Usage(FolderCase):
    def refused(self, text, mention):
        path = self.home / "octod.yaml"
        path.write_text(text)
        done = execute(OCTOD, "--config", path)
        self.assertEqual((done.returncode, done.stdout), (2, ""), text)
        self.assertIn(mention, done.stderr)
        self.assertEqual(done.stderr.count("\n"), 1, done.stderr)

    def test_help_and_manual_name_every_flag(self):
        flags = set(re.findall(r"^  (?:-\w, )?--([a-z-]+)", execute(OCTOD, "--help").stdout, re.M))
        self.assertGreater(len(flags), 15)
        manual = (ROOT / "docs/octod.1.scd").read_text()
        for flag in flags:
            self.assertIn(flag, manual)

    def test_settings_that_are_wrong_are_told_with_their_line(self):
        for text, mention in (
                ("", "directory: needed"),
                (GOOD + "colour: red\n", ":6: there is no setting 'colour'"),
                (GOOD.replace("node-id: 1", "node-id: 1000000000"), ":2: 'node-id' needs a whole number"),
                *((GOOD.replace("id: 7", f"id: {wrong}"), ":1: 'cluster-id' needs a number from 1 to")
                  for wrong in ("0", "0x", "0x0", "1f", "0x-1", "0x0x1", "0x1g", "0x1" + "0" * 16)),
                (GOOD + "election-timeout: 5\n", ":6: 'election-timeout' needs a time"),
                (GOOD + "joins: maybe\n", ":6: 'joins' needs on/off, true/false or yes/no, not 'maybe'"),
                # These are read in this order, so the words before the last are accepted.
                (GOOD + "log-level: DEBUG\nlog-format: Json\ntransport: TCP\ndigest-check: loud\n", "digest-check needs"),
                (GOOD + "log-level: loud\n", "log-level needs error, warning, info or debug"),
                (GOOD + "  1000000000: 127.0.0.1:7102\n", "is not a node ID"),
                (GOOD + "  16: 127.0.0.1:7102\n", "leave the earlier one out"),
                (GOOD + "  2: 127.0.0.1:7102\n", "1.pub"),
                (GOOD + "client-listen: 0.0.0.0:7001\n", "password"),
                (GOOD.replace("nodes:", "notes:"), "section"),
                ("nodes: [1, 2]\n", "lists are not used here")):
            with self.subTest(mention):
                self.refused(text, mention)

    def test_a_cluster_id_is_hexadecimal_only_after_0x(self):
        path = self.home / "octod.yaml"
        path.write_text(GOOD)
        for text, number in ("0000000000000010", 10), ("0x0000000000000010", 16), ("0xFfffffffffffffff", 2**64 - 1):
            execute(OCTOCTL, "init", "--config", path, "--cluster-id", text, "--directory", self.home / text, status=0)
            said = execute(OCTOCTL, "wal", "verify", self.home / text, "--cluster", text, status=0).stdout
            self.assertIn(f"cluster {number},", said)

    def test_init_reads_unquoted_ipv6_addresses_and_yaml_booleans(self):
        path = self.home / "octod.yaml"
        text = (GOOD.replace("127.0.0.1", "[::1]") + "clients:\n  1: [::1]:7001  # local\n"
                "client-listen: [::1]:7001\nfollower-reads: True\njoins: no\n")
        path.write_text(text)
        execute(OCTOCTL, "init", "--config", path, status=0)
        self.assertTrue((self.home / "n1" / "identity").exists())
        self.refused(text.replace("listen: [::1]", "listen: [::]"), "password")
        self.refused(text + "node-listen: [::1]\n", ":11: lists are not used here (put an IPv6 address in quotes")

    def test_a_line_that_is_wrong_is_refused(self):
        for words, mention in (((), "--config"), (("--conf", "x"), "never abbreviated"),
                               (("--config", "nowhere"), "nowhere"), (("one",), "unexpected")):
            done = execute(OCTOD, *words, status=2)
            self.assertIn(mention, done.stderr)

    def test_octoctl_makes_keys_once_and_shows_nodes_that_run(self):
        key = self.home / "key"
        self.assertEqual(execute(OCTOCTL, "keygen", key).returncode, 0)
        self.assertEqual(key.stat().st_mode & 0o777, 0o600)
        self.assertTrue((self.home / "key.pub").read_text().startswith("octo-public-"))
        before = key.read_bytes()
        self.assertEqual(execute(OCTOCTL, "keygen", key).returncode, 1)
        self.assertEqual(key.read_bytes(), before)
        for command in ("status", "stop"):
            done = execute(OCTOCTL, command, self.home, status=1)
            self.assertIn("no node runs there", done.stderr)
        self.assertEqual(execute(OCTOCTL, "restart").returncode, 2)
        self.assertEqual(execute(OCTOCTL, "--help").returncode, 0)


if __name__ == "__main__":
    unittest.main()
