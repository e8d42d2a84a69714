#!/usr/bin/env python3
"""The simulator's programs write where the user points: `-`, pipes and links. Usage: test_outputs.py BUILD"""
import os
import threading
import unittest

from scenario import Case

SEED = "--scenario", "test.yaml", "--seed", 1
FORGETS = """while read -r op; do echo '{"type":"ok","value":[]}'; done"""


class Outputs(Case):
    def setUp(self):
        super().setUp()
        self.scenario(workload="set", functions="add", clients=1, invoke=FORGETS, time="100ms", recovery="100ms")

    def test_standard_output_has_nothing_else(self):
        self.tool("octo-sim", *SEED, "--history", "run.edn", "--record", "run.plan", status=1)
        for name in "-", "/dev/stdout":
            for flag, file in ("--history", "run.edn"), ("--record", "run.plan"):
                self.assertEqual(self.tool("octo-sim", *SEED, flag, name, status=1).stdout, (self.folder / file).read_text())
        self.assertRegex(self.tool("octo-check", "run.edn", "--html", "-", status=1).stdout, r"(?is)\A<!doctype.*</html>\s*\Z")
        (self.folder / "short.plan").write_text(self.tool("octo-min", "run.plan", "-o", "-", "--jobs", 1, status=0).stdout)
        self.tool("octo-sim", "--replay", "short.plan", status=1)
        self.assertFalse((self.folder / "-").exists())

    def test_a_link_to_a_new_file_stays(self):
        (self.folder / "link").symlink_to("short.plan")
        self.tool("octo-min", *SEED, "-o", "link", "--jobs", 1, status=0)
        self.assertTrue((self.folder / "link").is_symlink())
        self.assertIn("expect consistency: lost", (self.folder / "short.plan").read_text())

    def test_a_pipe_is_opened_once(self):
        pipe, got = self.folder / "out" / "pipe", []
        pipe.parent.mkdir()
        os.mkfifo(pipe)
        reader = threading.Thread(target=lambda: got.append(pipe.read_text()), daemon=True)
        reader.start()
        self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1, "--junit", pipe, status=1)
        reader.join()
        self.assertIn("</testsuite>", got[0])


if __name__ == "__main__":
    unittest.main()
