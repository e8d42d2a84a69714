#!/usr/bin/env python3
"""Runs the litmus programs on real file systems. Every state seen there must be one that the profile can give.

Each file system is a new image on a loop device, with the default options. The shutdown ioctl stands for the power
loss: it stops all I/O without writing the journal, and the next mount recovers. So a sector is never torn here.
Between the steps, a trial may write back a file or a part of it, or commit the journal, as the kernel does at any time.

This needs root and loop devices. Without them, the exit status is 77.
"""
import argparse
import collections
import contextlib
import ctypes
import fcntl
import itertools
import os
import pathlib
import random
import shutil
import struct
import subprocess
import sys
import tempfile

import litmus

SHUTDOWN, WITHOUT_LOG_FLUSH = 0x8004587d, 2
BTRFS_START_SYNC, BTRFS_WAIT_SYNC = 0x80089418, 0x40089416
WRITE_BACK, WRITE_BACK_AND_WAIT = 2, 7
PUNCH_HOLE = 3
IMAGE_BYTES = 320 << 20
libc = ctypes.CDLL(None, use_errno=True)


class Unavailable(Exception):
    pass


def checked(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


@contextlib.contextmanager
def opened(path, flags=os.O_RDONLY):
    fd = os.open(path, flags)
    try:
        yield fd
    finally:
        os.close(fd)


class Disk:
    def __init__(self, kind, image, device, top):
        self.kind, self.image, self.device, self.top = kind, image, device, top

    @contextlib.contextmanager
    def mounted(self):
        checked(libc.mount(self.device.encode(), bytes(self.top), self.kind.encode(), ctypes.c_ulong(0), None))
        try:
            yield
        finally:
            checked(libc.umount(bytes(self.top)))

    def sync(self):
        with opened(self.top) as fd:
            checked(libc.syncfs(fd))

    def commit(self):
        """Commits the journal or the transaction, and writes back no file."""
        with opened(self.top) as fd:
            if self.kind == "btrfs":
                fcntl.ioctl(fd, BTRFS_WAIT_SYNC, fcntl.ioctl(fd, BTRFS_START_SYNC, bytes(8)))
            else:
                os.chmod(fd, os.stat(fd).st_mode ^ 1)
                os.fsync(fd)

    def power_off(self):
        assert os.path.ismount(self.top)  # The ioctl must never reach the file system below.
        with opened(self.top) as fd:
            fcntl.ioctl(fd, SHUTDOWN, struct.pack("I", WITHOUT_LOG_FLUSH))


@contextlib.contextmanager
def new_disk(kind, shuts_down=True):
    if os.geteuid() != 0 or not shutil.which("losetup") or not shutil.which(f"mkfs.{kind}"):
        raise Unavailable(f"this needs root, losetup and mkfs.{kind}")
    with tempfile.TemporaryDirectory() as folder:
        image, top = pathlib.Path(folder) / "image", pathlib.Path(folder) / "top"
        top.mkdir()
        image.touch()
        os.truncate(image, IMAGE_BYTES)
        # A small ext4 would get blocks of 1 KiB.
        subprocess.run([f"mkfs.{kind}", "-q", *(["-T", "default"] if kind == "ext4" else []), image], check=True,
                       stdout=subprocess.DEVNULL)
        attached = subprocess.run(["losetup", "--find", "--show", image], capture_output=True, text=True)
        if attached.returncode != 0:
            raise Unavailable(attached.stderr.strip())
        disk = Disk(kind, image, attached.stdout.strip(), top)
        try:
            try:
                with disk.mounted():
                    if shuts_down:
                        disk.power_off()
            except OSError as error:
                raise Unavailable(f"the kernel cannot mount it or shut it down: {error}") from error
            yield disk
        finally:
            subprocess.run(["losetup", "--detach", disk.device], check=True)


def perform(home, step):
    verb, name, *words = step.split()
    path = home / name
    if verb in ("rename", "link"):
        getattr(os, verb)(path, home / words[0])
    elif verb == "symlink":
        os.symlink(name, home / words[0])
    elif verb in ("unlink", "mkdir", "rmdir"):
        getattr(os, verb)(path)
    elif verb == "dirsync":
        with opened(path) as fd:
            os.fsync(fd)
    else:
        with opened(path, os.O_RDWR | os.O_CREAT | (os.O_DSYNC if verb == "dsync-write" else 0)) as fd:
            perform_on_file(fd, verb, words)


def perform_on_file(fd, verb, words):
    if verb in ("write", "dsync-write"):
        os.pwrite(fd, words[2].encode() * int(words[1]), int(words[0]))
    elif verb == "truncate":
        os.ftruncate(fd, int(words[0]))
    elif verb in ("allocate", "punch"):
        checked(libc.fallocate(fd, PUNCH_HOLE if verb == "punch" else 0, *(ctypes.c_int64(int(n)) for n in words)))
    elif verb in ("sync", "datasync"):
        getattr(os, "f" + verb)(fd)
    else:
        assert verb == "create", verb


def disturb(disk, home, chance):
    files = sorted(path for path in home.rglob("*") if path.is_file())
    if files and chance.random() < 0.3:
        with opened(chance.choice(files)) as fd:
            offset, length = chance.choice(((0, 0), (0, 0), (0, 4096), (4096, 4096), (8192, 0)))
            checked(libc.sync_file_range(fd, ctypes.c_int64(offset), ctypes.c_int64(length),
                                         chance.choice((WRITE_BACK, WRITE_BACK_AND_WAIT))))
    if chance.random() < 0.3:
        disk.commit()


def describe(home, folder):
    for path in sorted(folder.iterdir()):
        name = path.relative_to(home)
        if path.is_symlink():
            yield f"{name}->{os.readlink(path)}"
        elif path.is_dir():
            yield f"{name}/"
            yield from describe(home, path)
        else:
            runs = [(chr(byte or ord("z")), len(list(run))) for byte, run in itertools.groupby(path.read_bytes())]
            yield f"{name}=" + "".join(f"{letter}{count}" for letter, count in runs)


def trial(disk, program, number):
    """Trial 0 only runs the program, and trial 1 then commits the journal. The others are disturbed at random."""
    home, chance = disk.top / "home", random.Random(f"{program.name} {number}")
    with disk.mounted():
        home.mkdir()
        for step in filter(None, program.setup.split("; ")):
            perform(home, step)
        disk.sync()
        for step in program.steps.split("; "):
            perform(home, step)
            if number > 1:
                disturb(disk, home, chance)
        if number % 2 == 1:
            disk.commit()
        disk.power_off()
    with disk.mounted():
        state = " ".join(describe(home, home)) or "-"
        shutil.rmtree(home)
    return state


def compare(disk, arguments):
    wrong = total = 0
    for program in litmus.programs():
        if arguments.only and program.name not in arguments.only:
            continue
        possible = program.states(arguments.tool, disk.kind)
        seen = collections.Counter(trial(disk, program, number) for number in range(arguments.trials))
        total += len(seen)
        wrong += len(seen.keys() - possible)
        for state, count in sorted(seen.items()):
            if arguments.verbose or state not in possible:
                print(f"{disk.kind}: {program.name}: {state} ({count} times)" +
                      ("" if state in possible else ", which the profile cannot give"), flush=True)
    print(f"{disk.kind}: {total} states seen, {wrong} of them outside the profile")
    return wrong


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tool", help="the program litmus-states")
    parser.add_argument("kinds", nargs="+", choices=litmus.GROUPS["real"])
    parser.add_argument("--trials", type=int, default=12, help="of each program")
    parser.add_argument("--only", action="append", metavar="NAME")
    parser.add_argument("--verbose", action="store_true", help="print every state")
    arguments = parser.parse_args()
    wrong = 0
    for kind in arguments.kinds:
        try:
            with new_disk(kind) as disk:
                wrong += compare(disk, arguments)
        except Unavailable as why:
            print(f"{kind}: skipped: {why}")
            return 1 if wrong else 77
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
