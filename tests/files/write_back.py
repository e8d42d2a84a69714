#!/usr/bin/env python3
"""Measures the age of the oldest unsynced change that a power loss destroys, on real file systems.

Each image (see real.py) gets changes of every kind once a second, and nothing is ever synced. The images lose power at
different times. Half of them are idle for most of the time before, so that no later change can push an earlier one out.
The exit status is 1 if a change is lost that the profiles take for written back, and 77 if this cannot run.

The profiles assume Linux's default vm.dirty_expire_centisecs of 3000. With a higher one, this is skipped.
A `sync` by another program during the run makes the ages too low.
"""
import argparse
import contextlib
import mmap
import os
import pathlib
import subprocess
import sys
import time

import real

BOUND_SECONDS = {"ext4": 45, "xfs": 75, "btrfs": 75}  # as in vfs/files/profiles.c
COMMIT_SECONDS = {"ext4": 10, "xfs": 40, "btrfs": 40}  # likewise, for a rename and a rewrite
BLOCK, STEPS = 4096, 80
DATA = b"x" * BLOCK


def copy(source, target):
    subprocess.run(["cp", "--sparse=always", source, target], check=True)


class Trial:
    def __init__(self, disk, steps, seconds):
        self.disk, self.steps, self.seconds, self.times = disk, steps, seconds, []
        self.stack, top = contextlib.ExitStack(), disk.top
        self.stack.enter_context(disk.mounted())
        for name in ("overwrite", "store"):
            (top / name).write_bytes(bytes(BLOCK * steps))
        for name in ("append", *(f"old{step}" for step in range(steps))):
            (top / name).touch()
        for step in range(steps):
            (top / f"rewritten{step}").write_bytes(b"old")
        with real.opened(top / "store", os.O_RDWR) as fd:
            self.map = self.stack.enter_context(mmap.mmap(fd, 0))
        disk.sync()

    def change(self):
        step, top = len(self.times), self.disk.top
        (top / f"new{step}").write_bytes(DATA)
        (top / f"rewritten{step}").write_bytes(DATA)
        (top / f"old{step}").rename(top / f"renamed{step}")
        for name in ("append", "overwrite"):
            with real.opened(top / name, os.O_WRONLY) as fd:
                os.pwrite(fd, DATA, step * BLOCK)
        self.map.write(DATA)
        self.times.append(time.monotonic())

    def power_off(self):
        """A copy of the image stands for the power loss, because btrfs cannot be shut down on Linux 6.1."""
        image, changed = self.disk.image, None
        while changed != (changed := image.stat().st_mtime_ns):
            self.ages = [time.monotonic() - made for made in self.times]
            copy(image, image.with_name("copy"))

    def losses(self):
        """Yields the kind and the age of each change that is gone."""
        self.stack.close()
        copy(self.disk.image.with_name("copy"), self.disk.image)
        top = self.disk.top
        with self.disk.mounted():
            contents = {name: (top / name).read_bytes() for name in ("append", "overwrite", "store")}
            for step, age in enumerate(self.ages):
                kept = {name: data[step * BLOCK:(step + 1) * BLOCK] == DATA for name, data in contents.items()}
                kept["new file"] = (top / f"new{step}").exists() and (top / f"new{step}").read_bytes() == DATA
                kept["rewrite"] = (top / f"rewritten{step}").read_bytes() == DATA
                kept["rename"] = (top / f"renamed{step}").exists()
                yield from ((kind, age) for kind in kept if not kept[kind])


def measure(stack, kinds, images):
    """Returns the oldest loss of each kind of change, by file system."""
    trials = []
    for kind in kinds:
        for number in range(images):
            seconds = 50 + 60 * number // images
            trials.append(Trial(stack.enter_context(real.new_disk(kind, False)), 10 if number % 2 else STEPS, seconds))
            stack.enter_context(trials[-1].stack)
    began = time.monotonic()
    for second in range(max(trial.seconds for trial in trials) + 1):
        time.sleep(max(began + second - time.monotonic(), 0))
        for trial in trials:
            if second == trial.seconds:
                trial.power_off()
            elif second < min(trial.steps, trial.seconds):
                trial.change()
    oldest = {kind: {} for kind in kinds}
    for trial in trials:
        ages = oldest[trial.disk.kind]
        for change, age in trial.losses():
            ages[change] = max(age, ages.get(change, 0))
    return oldest


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kinds", nargs="+", choices=("ext4", "xfs", "btrfs"))
    parser.add_argument("--images", type=int, default=12, help="of each file system")
    arguments = parser.parse_args()
    expiry = int(pathlib.Path("/proc/sys/vm/dirty_expire_centisecs").read_text()) // 100
    if expiry > 30:
        print(f"skipped: dirty data expires after {expiry} s on this host, and the profiles assume 30 s")
        return 77
    try:
        with contextlib.ExitStack() as stack:
            oldest = measure(stack, arguments.kinds, arguments.images)
    except real.Unavailable as why:
        print(f"skipped: {why}")
        return 77
    print(f"Linux {os.uname().release}, where dirty data expires after {expiry} s; the oldest lost changes:")
    for kind, ages in oldest.items():
        print(f"{kind}: " + (", ".join(f"{change} {age:.0f} s" for change, age in sorted(ages.items())) or "none"))
    if not all(oldest.values()):
        print("skipped: not even a young change was lost, so something else has synced the images")
        return 77
    return int(any(age >= (COMMIT_SECONDS if change in ("rename", "rewrite") else BOUND_SECONDS)[kind]
                   for kind, ages in oldest.items() for change, age in ages.items()))


if __name__ == "__main__":
    sys.exit(main())
