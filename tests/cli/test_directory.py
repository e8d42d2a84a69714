#!/usr/bin/env python3
"""Tests a real node on data of a later release, and with a directory that is removed or replaced while it runs.

usage: test_directory.py octod octoctl octo-wal [unittest arguments]

The later formats are written here, by the rules of docs/internals/formats.md.
"""
import ctypes
import shutil
import signal
import struct
import unittest

from harness import FolderCase, execute, take_paths
from octo_cluster import Cluster, Failure

OCTOD, OCTOCTL, OCTO_WAL = take_paths(3)
CLUSTER, SECTOR = 4711, 4096
COPIES = ("main-0000000001", "recovery-0000000001")
VOTE, LOG, COMMIT = 2, 3, 6

XXH3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
XXH3.restype, XXH3.argtypes = ctypes.c_uint64, [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64]
LZ4 = ctypes.CDLL("liblz4.so.1")


def xxh3(data, seed):
    return XXH3(bytes(data), len(data), seed)


def mix(word):
    word = (word ^ word >> 30) * 0xbf58476d1ce4e5b9 % 2**64
    word = (word ^ word >> 27) * 0x94d049bb133111eb % 2**64
    return word ^ word >> 31


def seed_of(kind, place):
    return mix(CLUSTER ^ mix((1 << 8 | kind) ^ mix(place)))


def number(data, at, size=8):
    return int.from_bytes(data[at:at + size], "little")


def seal(data, at, size, seed, with_start=True):
    start = number(data, at) if with_start else 0
    struct.pack_into("<Q", data, at + 8, xxh3(data[at + 16:at + size], seed ^ start))


def record(field, value, segment=1):
    """Changes a byte of the entry that sets the key `last`, and seals it for a segment unless that is None."""
    def change(data):
        at = data.rindex(b"OCTR", 0, data.index(b"last"))
        data[at + field] = value
        if segment is not None:
            seal(data, at, 72 + number(data, at + 64, 4), seed_of(LOG, segment << 32 | at))
    return change


def vote(slots, with_start=False):
    def change(data):
        for at in (slot * SECTOR for slot in slots):
            data[at + 4] = 7
            seal(data, at, 48, seed_of(VOTE, at), with_start)
    return change


def header(field, value, seed, size=64):
    def change(data):
        data[field] = value
        if seed is not None:
            seal(data, 0, size, seed)
    return change


def block(field, value):
    """Changes a byte of the second block of a snapshot."""
    def change(data):
        at = 64 + 32 + -(-number(data, 64 + 16, 4) // 8) * 8
        data[at + field] = value
        seal(data, at, 32 + number(data, at + 16, 4), number(data, 8))
    return change


def store_version(data):
    """Writes a snapshot anew, uncompressed, with version 9 of the key-value store."""
    raw, at = bytearray(), 64
    while size := number(data, at + 20, 4):
        stored = bytes(data[at + 32:at + 32 + number(data, at + 16, 4)])
        plain = ctypes.create_string_buffer(stored, size)
        assert len(stored) == size or LZ4.LZ4_decompress_safe(stored, plain, len(stored), size) == size
        raw += plain.raw
        at += 32 + -(-len(stored) // 8) * 8
    raw[8 + number(raw, 0) + 4] = 9
    del data[64:]
    for count, (content, size) in enumerate([(raw, len(raw)), (struct.pack("<QQ", len(raw), xxh3(raw, 0)), 0)]):
        at = len(data)
        data += struct.pack("<4sIQIIQ", b"OCTB", count, 0, len(content), size, 0) + content + bytes(-len(content) % 8)
        seal(data, at, 32 + len(content), number(data, 8))


def edit(path, change):
    data = bytearray(path.read_bytes())
    change(data)
    path.write_bytes(data)


class Case(FolderCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 1))
        self.place = self.cluster.place(1)
        self.cluster.serve()
        self.assertEqual(self.cluster.ask(1, "SET", "first", "1"), b"OK")

    def halts(self, reason):
        self.assertEqual(self.cluster.processes.pop(1).wait(), 1, self.cluster.log(1))
        self.assertRegex(self.cluster.log(1).rsplit(" started ", 1)[1], f"error halted .*{reason}.* restart=no")


class LaterRelease(Case):
    def stop(self):
        """Leaves a snapshot, and an entry after it. Returns the snapshot's name."""
        self.cluster.control("snapshot", self.place)
        self.assertEqual(self.cluster.ask(1, "SET", "last", "2"), b"OK")
        self.assertEqual(self.cluster.end(1, signal.SIGTERM), 0)
        return max(path.name for path in self.place.glob("snapshot-*"))

    def files(self):
        return {path.name: (path.stat().st_size, path.stat().st_mtime_ns)
                for path in self.place.iterdir() if path.name != "lock"}

    def serves_all(self):
        self.cluster.serve()
        self.assertEqual(self.cluster.ask(1, "MGET", "first", "last"), [b"1", b"2"])

    def refused_by_all(self, what, tool_status):
        before = self.files()
        self.cluster.start(1)
        self.halts(what)
        for command in ("verify", "explain"):
            done = execute(OCTO_WAL, command, self.place, status=tool_status)
            self.assertIn(what if tool_status == 1 else "version 9", done.stdout + done.stderr)
        backup = self.home / "refused"
        for words in (("backup", self.place, "-o", backup), ("recover", self.place, "-o", backup),
                      ("init", "--config", self.cluster.config(1))):
            done = execute(OCTOCTL, *words)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(what, done.stderr)
        self.assertFalse(backup.exists())
        self.assertEqual(self.files(), before)

    def test_every_format(self):
        snapshot = [self.stop()]
        for what, names, change in (
                ("record version 3", COPIES, record(4, 3)),
                ("record version 3", COPIES[1:], record(4, 3)),
                ("record type 5", COPIES, record(5, 5)),
                ("entry kind 11", COPIES, record(6, 11)),
                ("extension of record version 2", COPIES, record(68, 1)),
                ("vote version 7", ["vote"], vote([2, 3])),
                ("vote version 7", ["vote"], vote([1], with_start=True)),
                ("identity version 9", ["identity"], header(4, 9, None)),
                ("commit file version 2", ["commit"], header(4, 2, seed_of(COMMIT, 0))),
                ("kind of halt 77", ["commit"], header(40, 77, seed_of(COMMIT, 0))),
                ("snapshot version 6", snapshot, header(4, 6, mix(CLUSTER))),
                ("kind of snapshot block", snapshot, block(3, ord("X"))),
                ("kind of snapshot block", snapshot, block(24, 1)),
                ("key-value snapshot version 9", snapshot, store_version)):
            with self.subTest(what=what, names=names):
                originals = {self.place / name: (self.place / name).read_bytes() for name in names}
                try:
                    for path in originals:
                        edit(path, change)
                    self.refused_by_all("unknown " + what, 2 if "identity" in names else 1)
                finally:
                    for path, content in originals.items():
                        path.write_bytes(content)
        self.serves_all()

    def test_rot_and_stale_records_are_no_later_release(self):
        self.stop()
        for name, change in ((COPIES[0], record(4, 3, None)), (COPIES[1], record(6, 11, segment=7)),
                             ("vote", vote([0])), ("commit", header(4, 2, None))):
            with self.subTest(name=name):
                edit(self.place / name, change)
                self.assertNotIn("newer release", execute(OCTO_WAL, "verify", self.place).stdout)
                self.serves_all()
                self.assertEqual(self.cluster.end(1, signal.SIGTERM), 0)

    def test_a_value_is_no_record(self):
        """A value holds a record of version 3 that verifies at the start of a sector."""
        self.assertEqual(self.cluster.ask(1, "SET", "first", b"v" * 3 * SECTOR), b"OK")
        self.assertEqual(self.cluster.end(1, signal.SIGTERM), 0)

        def forge(data):
            value = data.index(b"v" * SECTOR)
            outer, inner = data.rindex(b"OCTR", 0, value), value // SECTOR * SECTOR + SECTOR
            data[inner:inner + 72] = b"OCTR\x03\x02".ljust(72, b"\0")
            for at in (inner, outer):
                seal(data, at, 72 + number(data, at + 64, 4), seed_of(LOG, 1 << 32 | at))
        for name in COPIES:
            edit(self.place / name, forge)
        self.assertNotIn("newer release", execute(OCTO_WAL, "verify", self.place).stdout)
        self.cluster.start(1)
        self.cluster.wait(lambda: self.cluster.status(1)["role"] != "starting", "the end of the boot")

    def test_backups(self):
        backup = self.home / "backup"
        self.cluster.control("backup", self.place, "-o", backup)
        self.assertEqual(self.cluster.end(1, signal.SIGTERM), 0)
        shutil.rmtree(self.place)
        original = backup.read_bytes()

        def inside(change):
            def change_backup(data):
                snapshot = data[96:]
                change(snapshot)
                data[96:] = snapshot
                struct.pack_into("<QQ", data, 64, len(snapshot), xxh3(snapshot, 0))
                seal(data, 0, 96, 0)
            return change_backup
        for what, change in (("backup version 2", header(4, 2, 0, 96)),
                             ("snapshot version 6", inside(header(4, 6, mix(CLUSTER)))),
                             ("kind of snapshot block", inside(block(24, 1))),
                             ("key-value snapshot version 9", inside(store_version))):
            with self.subTest(what=what):
                backup.write_bytes(original)
                edit(backup, change)
                done = execute(OCTOCTL, "restore", backup, "--config", self.cluster.config(1))
                self.assertNotEqual(done.returncode, 0)
                self.assertIn("unknown " + what, done.stderr)
                self.assertFalse(self.place.exists())


class Displaced(Case):
    def acknowledges_nothing(self, client):
        with self.assertRaises((Failure, OSError)):
            client("SET", "first", "lost")

    def test_no_write_is_acknowledged_after_a_move(self):
        away = self.home / "away"
        for path, name in ((self.place, "the directory"), (self.place / "lock", "the file lock"),
                           *((self.place / copy, "the file " + copy) for copy in COPIES)):
            with self.subTest(name=name), self.cluster.client(1) as client:
                path.rename(away)
                self.acknowledges_nothing(client)
                self.halts(name + " was removed")
                away.rename(path)
                self.cluster.serve()

    def test_an_idle_node_notices_a_copy_in_place_of_a_file(self):
        self.cluster.control("snapshot", self.place)
        for pattern in ("identity", "vote", "snapshot-*"):
            with self.subTest(pattern=pattern):
                path = max(self.place.glob(pattern))
                shutil.copy(path, self.home / "copy").rename(path)
                self.halts(f"the file {path.name} was replaced")
                self.cluster.serve()
                self.assertEqual(self.cluster.ask(1, "GET", "first"), b"1")

    def test_an_empty_directory_in_its_place_stays_empty(self):
        """That is what an unmounted volume leaves."""
        self.cluster.processes[1].pause()
        shutil.rmtree(self.place)
        self.place.mkdir()
        self.cluster.processes[1].send_signal(signal.SIGCONT)
        self.halts("the (directory|file .*) was")
        self.assertEqual(list(self.place.iterdir()), [])


if __name__ == "__main__":
    unittest.main()
