#!/usr/bin/env python3
"""A cluster of an earlier release is upgraded node by node under load, rolled back, and upgraded for good, with the
commands of docs/kernel/upgrading.md. Every history is linearizable.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_rolling.py BUILD
"""
import os
import re
import unittest

import test_members
from rig import ROOT, Programs, execute

NEW, OLD = Programs.given(), Programs.previous()
OLD_CAN_TELL = "can-stop" in OLD.octoctl("--help").stdout
MANUAL = (ROOT / "docs/kernel/upgrading.md").read_text()
SECTION = re.search(r"(?ms)^## Upgrade$.*?^## ", MANUAL)[0]
UPGRADE, DEFER, UNDEFER, RAISE = re.findall(r"(?ms)^```sh\n(.*?)^```$", SECTION)


class Rolling(test_members.Members):
    def shell(self, node, script):
        script = script.replace("/var/lib/octo", f"n{node}").replace("/etc/octo/octod.yaml", f"n{node}.yaml")
        execute("sh", "-ec", script, cwd=self.home, variables={"PATH": f"{NEW.build}/tools:{os.environ['PATH']}"},
                status=0)

    def succeeds(self, node, script):
        self.cluster.wait(lambda: self.shell(node, script) is None, script)

    def upgrade(self, defers):
        before, after = UPGRADE.removeprefix("meson install -C build-install\n").split("systemctl restart octod")
        for node in (1, 2, 3):
            if not OLD_CAN_TELL:
                self.assertIn("earlier release", NEW.octoctl("can-stop", self.place(node), "--wait", "1h").stderr)
            self.shell(node, DEFER if node == defers else "")
            self.succeeds(node, before + "true")
            self.cluster.restart(node, octod=NEW.path("octod"))
            self.shell(node, after)
            if node == 1:  # The other two are old.
                if OLD_CAN_TELL:
                    self.shell(1, "octoctl can-stop n1 --wait 1m")
                else:
                    self.succeeds(1, "octoctl can-stop n1 2>&1 | grep 'earlier release'")
                self.shell(1, "octoctl can-stop n1 --wait 1m --trust-old")

    def roll_back(self):
        cluster = self.cluster
        for node in (1, 2, 3):
            self.succeeds(node, f"octoctl transfer n{node}\n{UNDEFER}")
            self.cluster.restart(node, octod=OLD.path("octod"))
            commit = cluster.status(cluster.leader())["commit"]
            cluster.wait(lambda: cluster.status(node)["applied"] > commit, f"node {node} has caught up")

    def test_there_back_and_there_again(self):
        cluster = self.begin(programs=OLD)
        with self.load(1, 2, 3):
            self.upgrade(defers=1)
            self.succeeds(2, "octoctl snapshot n1 n2 n3")
            self.roll_back()
            self.upgrade(defers=3)
            self.succeeds(3, RAISE + UNDEFER)
            for node in (1, 2, 3):
                self.shell(node, f"octoctl can-stop n{node} --wait 1m")
        status = cluster.status(cluster.leader())
        self.assertEqual(status["machine_version"], status["machine_code_version"])


if __name__ == "__main__":
    unittest.main(defaultTest="Rolling.test_there_back_and_there_again", verbosity=2)
