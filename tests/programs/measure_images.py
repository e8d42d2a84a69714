#!/usr/bin/env python3
"""Measures what an image costs, in CPU time and memory. It needs 2.5 GB in the folder for temporary files.

usage: measure_images.py BUILD"""
import contextlib
import os
import pathlib
import re
import resource
import shutil
import statistics
import time
import unittest

from layouts import ImageCase, Layout, base, entry, host_files, layer
from scenario import EXAMPLES, TOOLS

MAPS = ("import mmap, os, time; m = mmap.mmap(os.open('/big', 0), 0, prot=mmap.PROT_READ); m[::4096]; "
        "[time.sleep(0.0002) for _ in range(5000)]; time.sleep(99)")


def python_files():
    library = pathlib.Path("/usr/lib", pathlib.Path("/usr/bin/python3").resolve().name)
    return host_files("/usr/bin/python3", *(library / "lib-dynload").iterdir(),
                      *(path for path in library.iterdir() if not path.name.startswith(("test", "config"))))


def proportional_mib(pid):
    with contextlib.suppress(OSError, TypeError):
        own = int(re.search(r"Pss: *(\d+)", pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text())[1]) / 1024
        return own + sum(map(proportional_mib, pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()))
    return 0


class Cost(ImageCase):
    def seconds(self, *words):
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        self.tool("octo-sim", "--scenario", "test.yaml", "--no-checkpoints", *words, status=0)
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    def test_a_large_image(self):
        block = os.urandom(10000)
        layout = Layout(self.folder / "image")
        layout.tag("latest", layout.manifest(base(), layer(*python_files()), layer(entry("big", block * 50000)),
                                             layer(*(entry(f"many/{i // 100}/{i}", block) for i in range(50000)))))
        self.roles(app={"script": "true"})
        cold, warm = self.seconds("--seed", 1), self.seconds("--seed", 1)
        self.roles(app={"image": None, "init": None, "script": "true"})
        print(f"a command: {cold:.1f} s cold, {warm:.2f} s warm, {self.seconds('--seed', 1):.2f} s without an image")
        self.assertLess(warm, 1)
        peaks = {1: 0, 5: 0}
        for count in peaks:
            self.roles(app={"count": count, "command": ["python3", "-c", MAPS]})
            process = self.spawn("env", "OCTO_CACHE=cache", TOOLS / "octo-sim", "--scenario", "test.yaml", "--seed", 1)
            while process.poll() is None:
                peaks[count] = max(peaks[count], round(proportional_mib(process.pid)))
                time.sleep(0.05)
            self.assertEqual(process.returncode, 0)
        print(f"MiB by the number of nodes that map 477 MiB of it: {peaks}")
        self.assertTrue(477 < peaks[5] < 1.5 * 477)

    def test_seeds(self):
        shutil.copy(EXAMPLES / "redis/redis_set.py", self.folder)
        self.image(*python_files(), *host_files(shutil.which("redis-server")))
        steps = ["at 1s power off n1", "at 1100ms start n1", "at 2s restart n1"]
        workload = {"workload": "set", "invoke": "python3 $OCTO_FILES/redis_set.py", "clients": 2, "timeout": "200ms"}
        for name, programs, command in [
                ("Redis", workload, "redis-server --protected-mode no --appendonly yes --appendfsync always"),
                ("Python", {}, "/usr/bin/python3 -S -c 'import asyncio, http.server, json, time; time.sleep(99)'")]:
            costs = {"./image": [], None: []}
            for image in list(costs) * 5:
                self.roles(programs, "disk:\n  file-system: xfs\nnetwork:\n  latency: 5ms\n", steps,
                           app={"image": image, "init": None, "command": command})
                costs[image].append(self.seconds("--seeds", "1..4") / 4)
            inside, outside = map(statistics.median, costs.values())
            print(f"a seed of {name}: {inside:.3f} s, and {outside:.3f} s without an image: {inside / outside:.2f} times")


if __name__ == "__main__":
    unittest.main()
