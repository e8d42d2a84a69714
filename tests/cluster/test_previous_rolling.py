#!/usr/bin/env python3
"""A cluster of release 0.8.0 is upgraded node by node under load, rolled back, and upgraded for good, with the
commands of docs/kernel/upgrading.md. Every history is linearizable.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_rolling.py BUILD
"""
import os
import re
import unittest

import test_members
from judge import same_everywhere
from rig import ROOT, Programs, execute

NEW, OLD = Programs.given(), Programs.previous()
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
            self.shell(node, DEFER if node == defers else "")
            self.succeeds(node, before + "true")
            self.cluster.restart(node, octod=NEW.path("octod"))
            self.shell(node, after)
            for octoctl in (NEW.path("octoctl"), OLD.path("octoctl")):  # This is the command of 0.8.0's manual.
                done = execute(octoctl, "can-stop", self.place(node), "--wait", "1m", "--trust-old", status=0)
                self.assertEqual(done.stderr, "")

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
        self.assertNotIn("node-refused reason=version", "".join(map(cluster.log, (1, 2, 3))))

    def test_each_release_installs_the_snapshot_of_the_other(self):
        """The leader is elected while the follower is down, so it begins without knowing its formats."""
        cluster = self.begin(programs=OLD)
        for leading, following in ((OLD, NEW), (NEW, OLD)):
            cluster.end(3)
            for turn in range(2):
                for number in range(20):
                    cluster.insist(1, "SET", f"k{number}", f"{leading.build} {turn}")
                self.succeeds(1, "octoctl snapshot n1 n2")
            for node in (1, 2):  # They start from their snapshots, without the log before.
                cluster.restart(node, octod=leading.path("octod"))
            cluster.insist(1, "SET", "last", leading.build)
            seen = len(cluster.log(3))
            cluster.octod = following.path("octod")
            cluster.start(3)
            cluster.wait(lambda: "snapshot-installed" in cluster.log(3)[seen:], "the snapshot")
            self.assertEqual(same_everywhere(cluster), "")


if __name__ == "__main__":
    unittest.main(defaultTest=[f"Rolling.{name}" for name in vars(Rolling) if name.startswith("test_")], verbosity=2)
