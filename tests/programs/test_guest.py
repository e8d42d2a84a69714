#!/usr/bin/env python3
"""Runs of programs have the same hashes in an emulated computer with an older kernel and another processor. The
settings of that kernel which prevent them are named.

usage: test_guest.py BUILD SEEDS [CASE]...

It needs qemu-system-x86, qemu-user, cpio and busybox-static. The kernel is the oldest that apt offers, or the file
that OCTO_GUEST_KERNEL names. The guest has no network, and no /dev/fd.
"""
import json
import os
import pathlib
import re
import shutil
import sys
import unittest

from scenario import BUILD, TOOLS, Case, execute

SEEDS = sys.argv.pop(1)
INIT = """#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc none /proc && mount -t devtmpfs none /dev && mount -t sysfs none /sys
mount -t cgroup2 none /sys/fs/cgroup
cd /job && sh /commands 2>&1 </dev/null | cat >/dev/ttyS1
reboot -f
"""


def kernel():
    if "OCTO_GUEST_KERNEL" in os.environ:
        return pathlib.Path(os.environ["OCTO_GUEST_KERNEL"]).resolve()
    folder = BUILD / "guest-kernel"
    if not (folder / "vmlinuz").exists():
        folder.mkdir(exist_ok=True)
        names = re.findall(r"(?m)^linux-image-\d+\.\d+\.\S+-cloud-amd64$",
                           execute("apt-cache", "pkgnames", "linux-image-", status=0).stdout)
        oldest = min(names, key=lambda name: [int(number) for number in re.findall(r"\d+", name)])
        execute("sh", "-ec", 'apt-get download "$0"; dpkg-deb --fsys-tarfile "$0"_*.deb | '
                "tar -xO --wildcards '*/vmlinuz-*' >new; mv new vmlinuz", oldest, cwd=folder, status=0, timeout=None)
    return folder / "vmlinuz"


def install(root, *programs):
    (root / "bin").mkdir(parents=True, exist_ok=True)
    for program in programs:
        shutil.copy(program, root / "bin")
        for library in re.findall(r"\s/(\S+)", execute("ldd", program).stdout):
            (root / library).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(f"/{library}", root / library)


class Guest(Case):
    maxDiff = None

    def setUp(self):
        for program in "qemu-system-x86_64", "qemu-x86_64", "cpio", "busybox":
            self.needs(program)
        self.root = self.home / "guest"
        self.folder = self.root / "job"
        install(self.root, shutil.which("busybox"), TOOLS / "octo-sim", TOOLS / "octo-min", BUILD / "tests/without")
        install(self.folder / "root", "/bin/sh", "/bin/sleep",
                *(BUILD / "tests" / name for name in ("linux-calls", "linux-hosts", "thread-loops", "copied")))
        shutil.copy("/lib/x86_64-linux-gnu/libgcc_s.so.1", self.folder / "root/lib")  # for pthread_exit

    def command(self, name, check, **programs):
        self.scenario(root="root", check=check, **{"time": "100ms", **programs})
        (self.folder / "test.yaml").rename(self.folder / f"{name}.yaml")
        return f"octo-sim --scenario {name}.yaml --json"

    def boot(self, *commands):
        """Returns the output of each command. They run as root, and `su user` leaves that."""
        for name in "dev", "etc", "proc", "sys", "tmp":
            (self.root / name).mkdir()
        (self.root / "etc/passwd").write_text("root:x:0:0::/:/bin/sh\nuser:x:1000:1000::/:/bin/sh\n")
        (self.root / "commands").write_text("".join(f"{command}\necho @end\n" for command in commands))
        (self.root / "init").write_text(INIT)
        (self.root / "init").chmod(0o755)
        execute("sh", "-c", "find . | cpio -o -H newc -R 1000:1000 >../initrd", cwd=self.root, status=0)
        # The guest's clock counts instructions, so that load on the host does not look like a program's loop.
        done = execute("qemu-system-x86_64", "-nodefaults", "-nic", "none", "-display", "none", "-no-reboot", "-m", 2048,
                       "-cpu", "Haswell-noTSX", "-icount", "shift=0,sleep=off", "-kernel", kernel(), "-initrd", "initrd",
                       "-serial", "stdio", "-serial", "file:output", "-append",
                       "console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests", cwd=self.home, status=0,
                       timeout=3600)
        outputs = (self.home / "output").read_text().split("@end\n")
        self.assertEqual(len(outputs), len(commands) + 1, outputs[-1] + done.stdout)
        return outputs[:-1]

    def test_hashes_are_equal(self):
        def runs(text):
            found = [json.loads(line) for line in text.splitlines() if line.startswith("{")]
            self.assertTrue(found, text)
            return [[run.get(key) for key in ("seed", "why", "hash", "memory_hash")] for run in found if "seed" in run]

        checks = {name: f"exec linux-calls {name}" for name in ("signals", "frames", "threads", "memory")}
        checks["spin"] = "exec thread-loops spinning"
        # QEMU's xsave marks all registers as in use, and a lazy binding leaves that mark in memory.
        commands = [f"{self.command(name, check)} --seeds {SEEDS} --memory-hash --env LD_BIND_NOW=1"
                    for name, check in checks.items()]
        # These two bind lazily, the first because it executes a program with another environment.
        commands.append(self.command("processes", "exec linux-calls processes") + f" --seeds {SEEDS}")
        commands.append(self.command("lazy", "for what in mask bases vsyscall empty; do /bin/linux-hosts $what || exit; "
                                             "done; exec thread-loops spinning") + f" --seeds {SEEDS}")
        commands.append(self.command("copied", "exit 0", node="exec copied", time="1s",
                                     more="steps:\n  - at 600ms pause n1 for 100ms\n") + f" --seeds {SEEDS}")
        execute("find", self.folder, "-exec", "touch", "-d", "@1700000000", "{}", "+", status=0)  # cpio has only seconds.
        here = [runs(self.tool(*command.split(), status=0).stdout) for command in commands]
        release, *there = self.boot("uname -r; sysctl -qw kernel.yama.ptrace_scope=1",
                                    *(f"su user -c 'without privileges {command}'" for command in commands))
        self.assertEqual(dict(zip(commands, here)), dict(zip(commands, map(runs, there))))
        print(f"{sum(map(len, here))} runs have equal hashes on Linux {release.strip()} and {os.uname().release}")

    def test_refusals_name_their_causes(self):
        fill, reserve = (f"su user -c '{self.command(what, f'linux-hosts {what}')} --seed 1'"
                         for what in ("fill", "reserve"))
        self.command("fails", "exit 1")
        wanted = {
            "test ! -e /dev/fd && octo-min --scenario fails.yaml --seed 1 --for 0 -q >plan; echo status $?":
                r"\Astatus 0\n",
            "(cd /sys/fs/cgroup; echo +memory >cgroup.subtree_control; mkdir small; echo 128M >small/memory.max;"
            f"echo 0 >small/cgroup.procs; cd /job; {fill})": "memory cgroup is limited to 128 MiB; raise that",
            f"sysctl -qw vm.overcommit_memory=2; {reserve}": "strict overcommit.*vm.overcommit_memory to 0",
            f"sysctl -qw kernel.yama.ptrace_scope=2; {fill}": "kernel.yama.ptrace_scope is 2; set it to 1",
            f"sysctl -qw kernel.yama.ptrace_scope=3; {fill}": "kernel.yama.ptrace_scope is 3; restart"}
        for (command, pattern), output in zip(wanted.items(), self.boot(*wanted)):
            with self.subTest(command):
                self.assertRegex(output, pattern)

    def test_qemu_user_is_named(self):
        name, *words = self.command("any", "exit 0").split()
        self.assertIn("such as qemu-user", execute("qemu-x86_64", TOOLS / name, *words, cwd=self.folder, status=2).stderr)


if __name__ == "__main__":
    unittest.main()
