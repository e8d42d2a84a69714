#!/usr/bin/env python3
"""A state machine that reads a clock, random numbers or its process ID. test_installed.py has other ways to link one.

usage: test_host_reads.py HOST_MACHINE [TEST]...
"""
import re
import resource
import shlex
import time
import unittest

from harness import FolderCase, execute, take_paths

MACHINE, = take_paths(1)
SEEDS = ("--seeds", "1..20", "--ops", "200", "--jobs", "1")
NOTE = "the machine has read the host, which differs between nodes"
# The rows of host_machine.c, most of which use only a coarse part of the value, and the calls that they make.
SOURCES = {"hour": "time", "year": "time", "pointer": "time", "seeded_by_time": "time", "realtime": "clock_gettime",
           "monotonic": "clock_gettime", "cpu": "clock_gettime", "duration": "clock", "read": "/dev/urandom",
           "fread": "/dev/urandom", "read_random": "/dev/random"} | {
    name: name for name in ("gettimeofday", "timespec_get", "clock", "rand", "random", "lrand48", "mrand48", "drand48",
                            "getrandom", "getentropy", "arc4random", "arc4random_buf", "arc4random_uniform", "getpid")}
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def field(name, done):
    return re.search(rf"^ *{name} +(.*)$", done.stdout, re.M)[1]


class HostReads(FolderCase):
    def run_with(self, source, use, *words, status):
        return execute(MACHINE, *words, cwd=self.home, status=status,
                       variables={"HOST_READS": source, "HOST_USE": use, "NO_COLOR": "1"})

    def test_each_call_is_named_and_its_failure_repeats(self):
        for source, call in SOURCES.items():
            with self.subTest(source):
                done = self.run_with(source, "result", *SEEDS, "--nodes", "3", status=1)
                self.assertIn(f"{NOTE} ({call} in apply)", field("why", done))
                again = self.run_with(source, "result", *shlex.split(field("replay", done))[1:], status=1)
                self.assertEqual(field("why", again), field("why", done))

    def test_each_way_out_fails_also_on_one_node(self):
        for use in "result", "state", "query", "snapshot", "digest", "init", "restore":
            for nodes, host, source in ("1", "kernel", "year"), ("1", "server", "rand"), ("3", "kernel", "getpid"), (
                    "3", "server", "year"):
                with self.subTest(use=use, nodes=nodes, host=host):
                    done = self.run_with(source, use, *SEEDS, "--nodes", nodes, "--host", host, status=1)
                    callback = "apply" if use in ("result", "state") else use
                    self.assertIn(f"{NOTE} ({SOURCES[source]} in {callback})", field("why", done))

    def test_failure_is_deterministic_and_is_minimized(self):
        done = self.run_with("hour", "state", "--seed", "1", "--nodes", "3", "--check-determinism", status=1)
        self.assertIn("time in apply", field("why", done))
        self.run_with("hour", "state", "min", "--seed", "1", "--nodes", "3", "--ops", "50", "--jobs", "1", "-o",
                      "small.plan", status=0)
        self.assertIn("time in apply", self.run_with("hour", "state", "--replay", "small.plan", status=None).stdout)

    def test_logging_changes_nothing(self):
        words = ("--seed", "2", "--nodes", "3", "--ops", "200")
        silent = field("trace hash", self.run_with("nothing", "log", *words, status=0))
        for source in "seconds", "duration", "rand", "getrandom", "getpid":
            with self.subTest(source):
                self.assertEqual(field("trace hash", self.run_with(source, "log", *words, status=0)), silent)
        self.run_with("seconds", "log", *words, "--check-determinism", status=0)

    def logged(self, source, seed, *words):
        """Returns the values that each state has logged, from its init on."""
        done = self.run_with(source, "log", "--seed", seed, "--nodes", "3", "--ops", "100", *words, status=0)
        states, at = [], {}
        for callback, address, value in re.findall(r"^(init|apply|destroy) (\S+) (\d+)$", done.stderr, re.M):
            if callback == "init":
                states.append([])
                at[address] = states[-1]
            at[address].append(int(value))
        self.assertGreater(len(states), 3)
        return states

    def test_values_follow_from_the_seed(self):
        times = self.logged("seconds", 1)
        self.assertEqual(self.logged("seconds", 1, "--trace", "run.trace"), times)
        self.assertNotEqual(self.logged("seconds", 2)[0][0], times[0][0])
        self.assertEqual([sorted(values) for values in times], times, "a state's clock never goes back")

    def test_each_state_keeps_a_process_id_that_no_process_has(self):
        states = self.logged("getpid", 1)
        self.assertEqual({len(set(values)) for values in states}, {1})
        self.assertEqual(len({values[0] for values in states}), len(states))
        self.assertGreater(min(map(min, states)), 2**22)
        done = self.run_with("kill", "result", "--seed", "1", status=None)
        self.assertIn("crashes (abort) in apply", field("why", done))
        self.assertNotIn(NOTE, done.stdout)

    def test_what_real_nodes_agree_on_passes(self):
        for source in "seeded", "read_zero", "waits":
            with self.subTest(source):
                self.run_with(source, "result", "--seed", "1", "--nodes", "3", "--ops", "30", status=0)

    def test_outside_a_callback_the_functions_are_real(self):
        def outside(source):
            done = self.run_with(source, "outside", "--seed", "1", "--ops", "30", status=0)
            return [int(word) for word in field("outside", done).split()]

        before, (now, _), after = int(time.time()), outside("seconds"), time.time()
        self.assertTrue(before - 1 <= now <= after, now)  # time() has the resolution of a tick
        process, thread = outside("getpid")
        self.assertEqual(process, thread)


if __name__ == "__main__":
    unittest.main()
