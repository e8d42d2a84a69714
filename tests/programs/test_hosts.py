#!/usr/bin/env python3
"""A host's filters and limits change no run in silence, and commands work as process 1.

usage: test_hosts.py BUILD [CASE]...

test_guest.py has what needs another kernel, or its settings.
"""
import json
import os
import pathlib
import shutil
import signal
import unittest

from scenario import BUILD, CANNOT, TOOLS, Case, execute
from harness import wait_for

WITHOUT = BUILD / "tests/without"
NO_LEAK_CHECK = {"ASAN_OPTIONS": "detect_leaks=0"}  # That check uses ptrace too.


class Hosted(Case):
    def setUp(self):
        super().setUp()
        shutil.copy(BUILD / "tests/linux-hosts", self.folder / "hosts")

    def check(self, command, **more):
        self.scenario(check=f"cd $OCTO_FILES; {command}", time="100ms", **more)

    def under(self, *wrapper, words=("--seed", 1), status=None):
        return execute(*wrapper, TOOLS / "octo-sim", "--scenario", "test.yaml", "--json", *words, cwd=self.folder,
                       status=status, variables=NO_LEAK_CHECK)


class Filters(Hosted):
    def test_a_filter_like_dockers_changes_no_hash(self):
        shutil.copy(BUILD / "tests/linux-calls", self.folder / "calls")
        self.check("./calls threads && ./hosts $(seq 9000) && ./hosts empty && cat /proc/self/maps")
        for words in ("--seed", 1, "--memory-hash"), ("--seeds", "1..2"):
            free, confined = ([(run["hash"], run.get("memory_hash")) for run in map(json.loads, done.stdout.splitlines())
                               if "seed" in run]
                              for done in (self.under(words=words, status=0),
                                           self.under(WITHOUT, "privileges", words=words, status=0)))
            self.assertTrue(free)
            self.assertEqual(free, confined)

    def test_a_forbidden_call_is_named(self):
        self.check("true")
        for call in "ptrace process_vm_readv mremap fallocate memfd_create seccomp execveat tkill".split():
            self.assertRegex(self.under(WITHOUT, call, status=2).stderr, rf"\A.*{CANNOT}.*(forbids|allow) {call}.*\n\Z")

    def test_a_forbidden_argument_does_not_reach_the_program(self):
        self.check("./hosts reserve")
        self.under(status=0)
        for what, why in (("advice", "forbids madvise"), ("advice-or-trap", "forbids madvise"),
                          ("advice-or-death", "a seccomp filter of the host")):
            self.assertIn(why, self.under(WITHOUT, what, status=4).stdout)

    def test_limits_are_named(self):
        self.check("truncate -s 9M /tmp/large")
        self.assertIn("ulimit -f allows 4 KiB", self.under("prlimit", "--fsize=4096", status=2).stderr)
        self.assertIn("ulimit -f allows 8192 KiB", self.under("prlimit", "--core=0", f"--fsize={8 << 20}").stderr)
        self.assertIn("ulimit -Hs", self.under("prlimit", f"--stack={6 << 20}", status=2).stderr)

    def test_a_host_without_debug_registers(self):
        self.check("./hosts generated", preemption="off")
        for what in "debug-registers", "working-debug-registers":
            self.assertIn("no free debug registers", self.under(WITHOUT, what, status=4).stdout)

    def test_an_equal_hash_leaves_no_doubt_about_the_processor(self):
        self.check("true")
        packed = self.run_seed("--pack", "run.bundle")
        done = self.tool("octo-sim", "--replay", "run.bundle", env={"OCTO_CPUID": "patch"}, status=0)
        self.assertIn(packed["hash"], done.stdout)
        self.assertNotIn("may differ", done.stdout + done.stderr)


class Programs(Hosted):
    def test_a_program_knows_its_path(self):
        (self.folder / "link").symlink_to("hosts")
        (self.folder / "script").write_text("#!./hosts\n")
        (self.folder / "script").chmod(0o755)
        self.check("./link a; ./script; ./hosts empty; ./hosts $(seq 9000)")
        self.assertEqual(self.output(), "./link 2 a\n./script 2 ./script\n./hosts 1 -\n./hosts 9001 9000\n")

    def test_the_host_does_not_show(self):
        self.check("./hosts mask; ./hosts mark; ./hosts vsyscall; ./hosts bases")
        self.assertEqual(self.output(), "mask ffff\nmark 2\nvsyscall agrees\n" + execute(self.folder / "hosts", "bases").stdout)

    def test_a_32_bit_call_is_not_taken_for_another(self):
        self.check("exec ./hosts int80")
        native = execute("prlimit", "--core=0", self.folder / "hosts", "int80")
        self.assertIn("32-bit system call" if native.returncode == 0 else "SIGSEGV", self.run_seed()["why"])

    def test_32_bit_code_is_undecided(self):
        self.check("exec ./hosts fault32")
        self.assertIn("32-bit code", self.run_seed(status=4)["why"])

    def test_a_32_bit_program_is_undecided_but_its_loader_is_refused(self):
        for name, status, why in ("program", 4, "32-bit program"), ("ld-linux.so.2", 1, "Exec format error"):
            (self.folder / name).write_bytes(b"\x7fELF\x01".ljust(52, b"\0"))
            (self.folder / name).chmod(0o755)
            self.check(f"exec $OCTO_FILES/{name}")
            self.assertIn(why, self.run_seed(status=status)["why"])
        self.check("ldd /bin/sh")
        self.run_seed(status=0)
        self.assertIn("libc.so.6", self.output())

    def test_a_patched_vdso_makes_no_call_on_the_host(self):
        self.check("exec ./hosts patched")
        self.run_seed(status=0)


class FirstProcess(Hosted):
    INSIDE = "env", "--default-signal", "unshare", "--map-current-user", "--pid", "--mount-proc", "--kill-child"

    def interrupt(self, name, *words, ready):
        if execute(*self.INSIDE, "true").returncode != 0:
            self.skipTest("this host allows no namespaces")
        for number in signal.SIGINT, signal.SIGTERM:
            with self.subTest(f"{name}, {number.name}"):
                outer = self.spawn(*self.INSIDE, TOOLS / name, *words)
                first = int(wait_for(lambda: self.proc(outer.pid, "children"), "process 1"))
                wait_for(lambda: ready(first), "its work")
                os.kill(first, number)
                self.assertEqual(outer.wait(), 128 + number)

    def proc(self, pid, name):
        return pathlib.Path(f"/proc/{pid}/task/{pid}/{name}").read_text()

    def test_a_search_ends(self):
        self.check("true")
        self.interrupt("octo-sim", "--scenario", "test.yaml", "--seeds", "1..1000000", "-q",
                       ready=lambda pid: self.proc(pid, "children"))

    def test_commands_that_wait_for_input_end(self):
        def sleeps(pid):
            return " (octo-" in (stat := self.proc(pid, "stat")) and ") S " in stat

        os.mkfifo(self.folder / "pipe")
        for command in "octo-sim --replay", "octo-min", "octo-farm --known", "octo-check", "octo-view":
            self.interrupt(*command.split(), "pipe", ready=sleeps)


if __name__ == "__main__":
    unittest.main()
