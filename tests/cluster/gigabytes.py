#!/usr/bin/env python3
"""One real node whose state, snapshots and backups pass 4 GiB. It needs 21 GiB of memory and 50 GiB of disk space.

usage: gigabytes.py BUILD [unittest arguments]
"""
import random
import shutil
import unittest

from rig import WORK_SECONDS, Failure, FolderCase, Programs, execute

PROGRAMS = Programs.given()
GIB = 1 << 30
VALUE_BYTES = 1_000_000


class Gigabytes(FolderCase):
    def begin(self, gib, pattern):
        self.cluster = self.enterContext(PROGRAMS.cluster(self.home, count=1, settings="request-timeout: 300s\n"))
        self.config, self.data, self.pattern = self.cluster.config(1), self.cluster.place(1), pattern
        self.config.write_text(self.config.read_text().replace("16MiB", f"{gib}GiB"))
        self.start()

    def start(self):
        self.cluster.start()
        self.cluster.leader(WORK_SECONDS)

    def value(self, key):
        return b"%8d" % key + self.pattern[key:key + VALUE_BYTES - 8]

    def write(self, keys):
        with self.cluster.client(1, WORK_SECONDS) as client:
            for key in keys:
                self.assertEqual(client("SET", key, self.value(key)), b"OK")

    def assert_holds(self, count, step=1):
        with self.cluster.client(1, WORK_SECONDS) as client:
            self.assertEqual(client("DBSIZE"), count)
            self.assertEqual([key for key in range(count - 1, -1, -step) if client("GET", key) != self.value(key)], [])

    def restore(self, backup):
        self.assertGreater(backup.stat().st_size, 4 * GIB)
        shutil.rmtree(self.data)
        self.cluster.control("restore", "--config", self.config, backup)
        backup.unlink()
        self.start()

    def test_backups_of_a_running_and_a_stopped_node(self):
        self.begin(7, random.Random(1).randbytes(2 * VALUE_BYTES))
        backup = self.cluster.path / "backup"
        self.write(range(4400))
        self.cluster.control("backup", self.data, "-o", backup)
        self.cluster.end(1)
        self.restore(backup)
        self.assert_holds(4400, step=10)

        self.write(range(4400, 6000))  # These are only in the log, which is longer than that of any small state.
        self.cluster.end(1)
        execute(PROGRAMS.path("octo-wal"), "verify", "-q", self.data, status=0)
        self.cluster.control("backup", self.data, "-o", backup)
        self.restore(backup)
        self.assert_holds(6000)

    def test_16_gib_fill_up_and_survive_a_kill(self):
        self.begin(16, bytes(range(251)) * 8000)
        count = 16 * GIB // (64 * (1 + (VALUE_BYTES + 34) // 60))  # See docs/kernel/commands.md.
        for first in range(0, count, 2700):
            self.cluster.control("snapshot", self.data)  # This keeps the memory of the log small.
            self.write(range(first, min(first + 2700, count)))
        with self.assertRaisesRegex(Failure, "OOM"):
            self.write([count])
        self.cluster.end(1)
        self.start()
        self.assert_holds(count, step=10)
        with self.cluster.client(1, WORK_SECONDS) as client:
            self.assertEqual(client("DEL", 0), 1)
        self.write([count])


if __name__ == "__main__":
    unittest.main(verbosity=2)
