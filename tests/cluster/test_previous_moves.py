#!/usr/bin/env python3
"""During a rolling upgrade, a move waits for the last member. A node can still be rolled back afterwards.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_moves.py BUILD
"""
import unittest

import test_moves
from rig import Programs

NEW, OLD = Programs.given(), Programs.previous()


class Rolling(test_moves.MoveCase):
    def test_the_command_waits_for_the_last_member(self):
        cluster = self.begin(OLD)
        move = ("move", 1, self.address(1, 3))
        cluster.restart(1, octod=NEW.path("octod"))
        cluster.lead(2)
        self.answers("upgrade", 2, *move)
        for old in ("nodes 2, 3", "node 3"):
            def refused():
                cluster.lead(1)
                done = self.members(1, *move)
                self.assertEqual(done.returncode, 1)
                return f"but {old} must be upgraded first" in done.stderr
            cluster.wait(refused, f"{old} in the refusal")
            self.sees(3, 1, self.address(1))
            cluster.restart(2 if "2" in old else 3)

        self.move(2, 1, 3)
        self.edit(1, self.address(1), self.address(1, 3))
        cluster.restart(1)
        for node in (2, 3):
            self.sees(node, 1, self.address(1, 3))
        cluster.insist(1, "SET", "k", "moved")

        self.edit(3, self.address(1), self.address(1, 3))
        cluster.restart(3, octod=OLD.path("octod"))
        cluster.end(2)
        self.assertEqual(cluster.insist(3, "GET", "k"), b"moved")


if __name__ == "__main__":
    unittest.main(defaultTest="Rolling", verbosity=2)
