#!/usr/bin/env python3
"""A member moves in the middle of a rolling upgrade, and its old computer boots again. No acknowledged write is lost.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_addresses.py BUILD
"""
import signal
import unittest

import test_moves
from rig import Programs

NEW, OLD = Programs.given(), Programs.previous()


class Rolling(test_moves.MoveCase):
    def write(self, node):
        self.count += 1
        self.cluster.insist(node, "SET", f"k{self.count}", self.count)

    def test_a_member_moves_meanwhile(self):
        cluster, self.count = self.begin(OLD), 0
        self.write(1)
        cluster.restart(1, octod=NEW.path("octod"))
        self.write(1)
        self.assertEqual(self.answers("upgrade", 2, "move", 3, self.address(3), "--local").returncode, 1)

        cluster.lead(2)  # The earlier release logs the move, and runs on both computers of node 3.
        cluster.octod = OLD.path("octod")
        self.old_computer_boots(3)
        self.sees(2, 3, self.address(3, 3))
        self.write(3)

        cluster.restart(2, octod=NEW.path("octod"))
        self.write(2)
        cluster.end(1, signal.SIGTERM)
        self.write(2)  # This needs the real node 3.
        cluster.start(1)
        self.write(1)
        cluster.end(4)
        cluster.restart(3)
        self.write(3)

        cluster.end(2)
        for node in (1, 3):
            for number in range(1, self.count + 1):
                self.assertEqual(cluster.insist(node, "GET", f"k{number}"), b"%d" % number)


if __name__ == "__main__":
    unittest.main(defaultTest="Rolling", verbosity=2)
