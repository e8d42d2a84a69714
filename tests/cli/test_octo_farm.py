#!/usr/bin/env python3
"""Tests octo-farm from outside: usage, resuming, shards, and runs that crash, hang or grow.

usage: test_octo_farm.py PATH-TO-octo-farm PATH-TO-octo-farm-trapped [unittest arguments]
"""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import sqlite3
import subprocess
import sys
import time
import unittest

from harness import ROOT, WAIT_SECONDS, FolderCase, execute, take_paths, wait_for

PROGRAM, TRAPPED = take_paths(2)
FLAGS = ["scenario", "seeds", "for", "shard", "jobs", "budget", "memory", "db", "mended", "ndjson", "junit",
         "pairs", "html", "pictures", "baseline", "known", "plans", "markdown", "sarif", "relative-paths", "counters",
         "require-complete", "list-scenarios", "quiet", "help", "version"]
BAD_USAGE = [
    (["--frobnicate"], "--frobnicate"),
    (["x"], "unexpected argument 'x'"),
    (["--seed", "1"], "--seed"),
    (["--seeds"], "needs a value"),
    (["--seeds", "5..1"], "A <= B"),
    (["--seeds", "1..9223372036854775808"], "9223372036854775807"),
    (["--for", "10"], "90s, 10m or 2h"),
    (["--for", "0s"], "90s, 10m or 2h"),
    (["--shard", "0/4"], "I/N"),
    (["--shard", "5/4"], "I/N"),
    (["--jobs", "0"], "from 1 to 1024"),
    (["--budget", "0"], "from 1 to"),
    (["--memory", "1"], "from 64 to"),
    (["--db", ""], "name of a file"),
    (["--mended"], "--db"),
    (["--scenario", "no-such"], "--list-scenarios"),
    (["--ndjson", ""], "name of a file"),
    (["--junit", "x", "--html", "x"], "two outputs"),
    (["--html", "/nonexistent/x.html"], "cannot write /nonexistent/x.html"),
    (["merge", "--html", "x", "out.db", "in.db"], "with report"),
    (["report", "x.db", "--html", "x"], "flags must come before"),
    (["--baseline", "/nonexistent/x.db"], "/nonexistent/x.db"),
    (["--baseline", "x", "--db", "x"], "another database"),
    (["--baseline", "x", "--junit", "x"], "is the database"),
    (["merge", "--baseline", "x", "out.db", "in.db"], "with report"),
    (["report"], "one database"),
    (["report", "/nonexistent/x.db"], "/nonexistent/x.db"),
    (["merge", "out.db"], "those to join"),
]
FEW = ["--scenario", "basic-3", "--scenario", "partition-leader"]  # quick ones
TINY = "name: {}\nsummary: A test\nnodes: 1\noperations: {}\nmix: none\n"  # a few milliseconds a run
SAME = "scenario, seed, verdict, property, signature, why, hash, events, faults, marks, excuses"


def run(*words, program=None, **environment):
    return execute(program or PROGRAM, *words, variables=environment)


def rows(path, query):
    with contextlib.closing(sqlite3.connect(path, timeout=WAIT_SECONDS)) as db:
        return db.execute(query).fetchall()


def table(path):
    return rows(path, f"SELECT {SAME} FROM run ORDER BY scenario, seed")


def committed(path):
    """The number of runs that a farm has stored so far."""
    if not path.exists() or not rows(path, "SELECT 1 FROM sqlite_master WHERE name='run'"):
        return 0
    return rows(path, "SELECT count(*) FROM run")[0][0]


def wait_for_runs(path):
    wait_for(lambda: committed(path), "the first runs")


def workers(farm):
    """The process ids of a farm's children."""
    found = []
    for file in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # the process has ended
            if int(file.read_bytes().rpartition(b")")[2].split()[1]) == farm.pid:
                found.append(int(file.parent.name))
    return found


class Usage(unittest.TestCase):
    def test_bad_usage_says_what_was_expected(self):
        for words, mention in BAD_USAGE:
            with self.subTest(words):
                done = run(*words)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(mention, done.stderr)
                self.assertEqual(done.stderr.count("\n"), 1)
                self.assertEqual(done.stdout, "")

    def test_help_and_manual_name_every_flag(self):
        texts = [run("--help").stdout, (ROOT / "docs/octo-farm.1.scd").read_text()]
        for text in texts:
            for word in FLAGS + ["report", "merge"]:
                self.assertIn(word, text)


class Farm(FolderCase):
    def tiny(self, name="tiny", operations=20):
        """The flags of a scenario whose runs are very short."""
        file = self.home / f"{name}.yaml"
        file.write_text(TINY.format(name, operations))
        return ["--scenario", file]

    def start(self, *words, program=None, **options):
        return self.spawn(program or PROGRAM, *words, stdout=subprocess.DEVNULL, **options)

    def whole(self, seeds):
        done = run(*FEW, "--seeds", seeds, "--jobs", 2, "--db", self.home / "whole.db")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return table(self.home / "whole.db")

    def test_shards_merged_and_one_job_give_the_same_table(self):
        whole = self.whole("1..13")
        shards = [self.home / f"{i}.db" for i in (1, 2, 3, 4)]
        for i, path in enumerate(shards, 1):
            run(*FEW, "--seeds", "1..13", "--jobs", 1, "--shard", f"{i}/4", "--db", path)
        done = run("merge", self.home / "merged.db", *shards)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(table(self.home / "merged.db"), whole)
        again = run("merge", self.home / "merged.db", *shards)
        self.assertEqual(again.returncode, 2)
        self.assertIn("exists", again.stderr)

    def test_killed_and_resumed_gives_the_same_table(self):
        whole = self.whole("1..40")
        path = self.home / "killed.db"
        words = [*FEW, "--seeds", "1..40", "--jobs", "2", "--db", str(path)]
        farm = self.start(*words)
        wait_for_runs(path)
        farm.end()
        self.assertEqual(run(*words).returncode, 0)
        self.assertEqual(table(path), whole)

    def test_the_file_of_a_killed_shard_is_enough(self):
        live, copy = self.home / "live.db", self.home / "copy.db"
        farm = self.start(*self.tiny(), "--seeds", "1..10000000", "--shard", "1/2", "--jobs", 1, "--db", live)
        wait_for_runs(live)
        self.assertEqual(rows(live, "PRAGMA journal_mode"), [("delete",)])
        self.assertEqual(run("merge", self.home / "early.db", live).returncode, 0)  # while it runs
        with contextlib.closing(sqlite3.connect(live, timeout=WAIT_SECONDS)) as db:
            db.execute("BEGIN")  # this read lock keeps the kill out of a commit
            (count,), = db.execute("SELECT count(*) FROM run")
            farm.end()
        shutil.copy(live, copy)
        done = run("merge", self.home / "merged.db", copy)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn(f"{count} of 10000000 runs", done.stdout)
        self.assertIn("present: 1; stopped: 1; missing: 2\n", done.stdout)

    def test_a_reader_delays_commits_and_loses_nothing(self):
        path = self.home / "read.db"
        farm = self.start(*self.tiny(), "--for", "1h", "--jobs", 1, "--db", path)
        wait_for_runs(path)

        def commit_is_pending():
            probe = "import sqlite3, sys; sqlite3.connect(sys.argv[1], timeout=0.3).execute('SELECT 1 FROM run')"
            return "locked" in run("-c", probe, path, program=sys.executable).stderr

        with contextlib.closing(sqlite3.connect(path, timeout=WAIT_SECONDS)) as db:
            db.execute("BEGIN")
            (count,), = db.execute("SELECT count(*) FROM run")
            wait_for(commit_is_pending, "a pending commit")
        wait_for(lambda: committed(path) > count, "more runs")
        self.assertIsNone(farm.poll())
        (count, last), = rows(path, "SELECT count(*), max(seed) FROM run")
        self.assertEqual(count, last)

    def test_merge_skips_what_it_cannot_use_and_names_the_shards(self):
        shards = [self.home / f"{i}.db" for i in range(1, 8)]
        for i, path in enumerate(shards, 1):
            run(*self.tiny(), "--seeds", "1..7", "--shard", f"{i}/7", "--db", path)
        shards[2].write_bytes(b"")
        shards[3].write_bytes(shards[3].read_bytes()[:-4096])
        shards[6].write_text("not a database\n" * 100)
        done = run("merge", self.home / "a.db", *shards)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([line.split(": ")[1] for line in done.stderr.splitlines()],
                         [f"skipping {shards[i]}" for i in (2, 3, 6)])
        progress = "4 of 7 runs: shards are missing, or were stopped; present: 1-2,5-6; missing: 3-4,7\n"
        self.assertEqual(done.stdout, f"merged 4 of 7 databases into {self.home}/a.db: {progress}")
        done = run("merge", self.home / "b.db", self.home / "a.db", self.home / "absent.db")
        self.assertEqual(done.returncode, 2)
        self.assertIn("absent.db: No such file", done.stderr)
        self.assertIn(progress, run("report", self.home / "b.db").stdout)
        self.assertEqual(run("merge", self.home / "c.db", shards[2]).returncode, 2)
        self.assertFalse((self.home / "c.db").exists())

    def test_a_merged_farm_for_a_time_needs_all_its_shards(self):
        shards = [self.home / f"{i}.db" for i in (1, 2)]
        words = [*self.tiny(), "--for", "1s", "--jobs", 1]
        farms = [self.start(*words, "--shard", f"{i}/2", "--db", path) for i, path in enumerate(shards, 1)]
        self.assertEqual([farm.wait() for farm in farms], [0, 0])
        self.assertRegex(run("merge", self.home / "a.db", shards[1]).stdout, r"present: 2; missing: 1\n")
        self.assertRegex(run("merge", self.home / "b.db", self.home / "a.db", shards[0]).stdout, r": \d+ runs\n")

    def test_a_database_with_a_write_ahead_log_is_read_and_converted(self):
        path, words = self.home / "wal.db", [*self.tiny(), "--seeds", "1..4"]
        report = run(*words, "--db", path).stdout
        self.assertEqual(rows(path, "PRAGMA journal_mode=WAL"), [("wal",)])  # as release 0.1.0 left it after a kill
        self.assertEqual(run("report", path).stdout, report)
        self.assertEqual(run("merge", self.home / "merged.db", path).returncode, 0)
        self.assertEqual(run(*words, "--db", path).stdout, report)
        self.assertEqual(rows(path, "PRAGMA journal_mode"), [("delete",)])

    def test_a_database_of_other_flags_is_refused_and_unchanged(self):
        whole = self.whole("1..2")
        done = run(*FEW, "--seeds", "1..3", "--db", self.home / "whole.db")
        self.assertEqual(done.returncode, 2)
        self.assertIn("another farm: its seeds is '1..2', expected '1..3'", done.stderr)
        self.assertEqual(table(self.home / "whole.db"), whole)

    def test_a_mended_program_runs_first_what_failed(self):
        database = self.home / "mended.db"
        words = ["--scenario", "swarm", "--seeds", "1..24", "--jobs", "1", "--db", database]
        self.assertEqual(run(*words, program=TRAPPED, FARM_TRAP="crash").returncode, 1)
        with sqlite3.connect(database) as db:
            failed = [seed for seed, in db.execute("SELECT seed FROM run WHERE verdict='crash' ORDER BY seed")]
        self.assertTrue(failed)
        before = table(database)
        done = run(*words)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("is of another build of this program", done.stderr)
        self.assertIn("--mended reuses it", done.stderr)
        self.assertEqual(table(database), before)
        done = run(*words, "--mended")
        self.assertEqual(done.returncode, 0)
        self.assertIn(f" [fixed]\n    {len(failed)} of its {len(failed)} runs", done.stdout)
        with sqlite3.connect(database) as db:
            order = [seed for seed, in db.execute("SELECT seed FROM run ORDER BY ended_ms, seed")]
        self.assertEqual(sorted(order), list(range(1, 25)))
        self.assertEqual(sorted(order[:len(failed)]), failed)
        self.assertEqual(run(*words, "--mended").returncode, 0)  # once more: nothing is left to do

    def test_a_scenario_that_was_edited_is_of_another_farm(self):
        file = self.home / "mine.yaml"
        other = self.home / "other.yaml"
        text = "name: mine\nsummary: A test\nnodes: 3\noperations: 30\nmix: none\n"
        file.write_text(text)
        words = ["--scenario", file, "--seeds", "1..4"]
        shard = self.home / "shard.db"
        db = self.home / "mine.db"
        self.assertEqual(run(*words, "--db", db).returncode, 0)
        self.assertEqual(run(*words, "--db", shard, "--shard", "1/2").returncode, 0)
        file.write_text(text + "# a comment says nothing\n")
        self.assertEqual(run(*words, "--db", db).returncode, 0)
        file.write_text(text + "require:\n  kill: 999\n")
        done = run(*words, "--db", db)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("is of another farm: its scenario mine is", done.stderr)
        self.assertEqual(run(*words, "--db", self.home / "2.db", "--shard", "2/2").returncode, 1)
        done = run("merge", self.home / "merged.db", shard, self.home / "2.db")
        self.assertEqual(done.returncode, 2)
        self.assertIn("of other flags", done.stderr)
        other.write_text(text)
        done = run(*words, "--scenario", other)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("two scenarios are called 'mine'", done.stderr)

    def test_what_all_runs_together_should_show(self):
        file, db = self.home / "mine.yaml", self.home / "mine.db"
        file.write_text("name: mine\nsummary: A test\nnodes: 3\noperations: 30\nmix: none\n"
                        "require:\n  kill: 1 in 4 seeds\n  election-won: 4 in 4 seeds\n")
        says = "  the scenario requires kill 1 times in 4 seeds; there were 0 in 4\n"
        self.assertEqual(run("--scenario", file, "--seeds", "1..3").returncode, 0)
        for words in (["--scenario", file, "--seeds", "1..4", "--db", db], ["report", db]):
            done = run(*words)
            self.assertEqual(done.returncode, 1)
            self.assertIn(says, done.stdout)
        for shard in (1, 2):
            self.assertEqual(run("--scenario", file, "--seeds", "1..4", "--shard", f"{shard}/2",
                                 "--db", self.home / f"{shard}.db").returncode, 0)
        merged = self.home / "merged.db"
        self.assertEqual(run("merge", merged, self.home / "1.db", self.home / "2.db").returncode, 0)
        self.assertIn(says, run("report", merged).stdout)

    def test_a_merge_does_not_depend_on_the_order(self):
        words = ["--scenario", "swarm", "--seeds", "1..12", "--jobs", 2, "--budget", 10]
        good, bad = self.home / "good.db", self.home / "bad.db"
        run(*words, "--db", good, program=TRAPPED)
        run(*words, "--db", bad, program=TRAPPED, FARM_TRAP="crash")
        self.assertNotEqual(table(good), table(bad))
        for out, order in (("gb.db", (good, bad)), ("bg.db", (bad, good))):
            self.assertEqual(run("merge", self.home / out, *order).returncode, 0)
            self.assertEqual(table(self.home / out), table(good))

    def test_a_database_is_a_file_and_has_to_stay(self):
        done = subprocess.run([PROGRAM, *FEW, "--seeds", "1..1", "--db", ":memory:"], cwd=self.home,
                              stdout=subprocess.DEVNULL)
        self.assertEqual((done.returncode, len(table(self.home / ":memory:"))), (0, 2))
        path = self.home / "gone.db"
        farm = self.start(*FEW, "--for", "1h", "--db", path, stderr=subprocess.PIPE)
        wait_for_runs(path)
        for file in self.home.glob("gone.db*"):
            file.unlink()
        self.assertIn("was removed or replaced", farm.communicate()[1])
        self.assertEqual(farm.returncode, 3)

    def test_a_stopped_farm_hangs_no_run(self):
        path = self.home / "stopped.db"
        farm = self.start("--scenario", "partition-leader", "--for", "8s", "--budget", 3, "--jobs", 2, "--db", path,
                          start_new_session=True)
        wait_for_runs(path)
        self.assertIsNone(farm.poll())
        os.killpg(farm.pid, signal.SIGSTOP)
        time.sleep(5)  # longer than the budget
        os.killpg(farm.pid, signal.SIGCONT)
        self.assertEqual(farm.wait(), 0)
        self.assertEqual({row[2] for row in table(path)}, {"ok"})

    def test_a_worker_that_gets_no_cpu_or_is_killed_fails_no_run(self):
        path = self.home / "starved.db"
        farm = self.start(*self.tiny(), "--for", "1h", "--jobs", 1, "--budget", 1, "--db", path)
        wait_for_runs(path)
        worker, = workers(farm)
        os.kill(worker, signal.SIGSTOP)
        time.sleep(2)  # twice the budget
        self.assertEqual(workers(farm), [worker])
        before = committed(path)
        os.kill(worker, signal.SIGKILL)
        wait_for(lambda: committed(path) > before + 4, "more runs")
        self.assertEqual(farm.end(signal.SIGTERM), 3)
        self.assertEqual(rows(path, "SELECT verdict, count(*)=max(seed) FROM run GROUP BY 1"), [("ok", 1)])

    def test_a_run_that_spins_or_kills_itself_fails(self):
        path, words = self.home / "kill.db", [*self.tiny(operations=400), "--budget", 1]
        run(*words, "--seeds", "1..30", "--db", path, program=TRAPPED, FARM_TRAP="kill")
        seed, signature = rows(path, "SELECT seed, signature FROM run WHERE verdict='crash'")[0]
        self.assertEqual(signature, "machine: the machine crashes (SIGKILL) in apply")
        done = run(*words, "--seeds", f"{seed}..{seed}", program=TRAPPED, FARM_TRAP="spin")
        self.assertEqual(done.returncode, 1)
        self.assertIn("1 x hang: ", done.stdout)

    def test_a_failure_group_gets_a_minimized_plan_and_a_picture(self):
        page, junit = self.home / "a b.html", self.home / "junit.xml"
        words = [*self.tiny(operations=400), "--jobs", 1, "--html", page, "--pictures", "--ndjson", "-"]
        done = run(*words, "--seeds", "1..30", "--budget", 2, "--junit", junit, program=TRAPPED, FARM_TRAP="assert")
        self.assertEqual(done.returncode, 1, done.stderr)
        *runs, summary = map(json.loads, done.stdout.splitlines())
        first = next(line for line in runs if line["signature"])
        group, stem = summary["groups"][first["signature"]], f"b-tiny-{first['seed']}"
        self.assertEqual(group["plan"], f"{self.home}/a {stem}.plan")
        self.assertEqual(group["picture"], f"{self.home}/a {stem}.html")
        for name in ("plan", "picture"):
            self.assertIn(group[name], done.stderr)
            self.assertIn(group[name], junit.read_text())
            self.assertIn(f'href="a%20{stem}{pathlib.Path(group[name]).suffix}"', page.read_text())
        self.assertIn("</html>", pathlib.Path(group["picture"]).read_text())
        again = json.loads(run("--replay", group["plan"], "--json", program=TRAPPED, FARM_TRAP="assert").stdout)
        self.assertEqual(again["property"], first["property"])
        self.assertLess(again["events"], first["events"])
        # A failure that cannot be minimized does not hold the report up.
        seeds = f"{first['seed']}..{first['seed']}"
        done = run(*words, "--seeds", seeds, "--memory", 64, program=TRAPPED, FARM_TRAP="memory")
        self.assertEqual(done.returncode, 1)
        self.assertIn("not minimized: the run exceeds the memory limit\n", done.stderr)
        done = run(*words, "--seeds", seeds, "--budget", 1, program=TRAPPED, FARM_TRAP="hang")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, r"1 x hang: .*\n.*\n.*\n    (not minimized|minimized plan): ")

    def test_workers_follow_the_affinity(self):
        path, one = self.home / "one.db", {min(os.sched_getaffinity(0))}
        farm = self.start(*self.tiny(), "--for", "1h", "--db", path, preexec_fn=lambda: os.sched_setaffinity(0, one))
        wait_for_runs(path)
        self.assertEqual(len(workers(farm)), 1)

    def test_the_cgroup_quota_is_found(self):
        none, version_1 = 2**32 - 1, "3:cpuset:/b\n2:cpuacct,cpu:/a\n0::/\n"
        period = {"cpu/a/cpu.cfs_period_us": "100000\n", "cpu/cpu.cfs_period_us": "100000\n"}
        cases = [
            ("0::/a/b\n", {"a/b/cpu.max": "250000 100000\n"}, 3),
            ("0::/a/b\n", {"a/b/cpu.max": "max 100000\n", "a/cpu.max": "200000 100000\n", "cpu.max": "9 1"}, 2),
            ("0::/not/mounted\n", {"cpu.max": "1000 100000\n"}, 1),
            ("0::/a\n", {"a/cpu.max": "max 100000\n", "b/cpu.max": "1 1\n"}, none),
            (version_1, {**period, "cpu/a/cpu.cfs_quota_us": "400000\n", "cpu/cpu.cfs_quota_us": "-1\n"}, 4),
            (version_1, {**period, "cpu/a/cpu.cfs_quota_us": "-1\n", "cpu/b/cpu.max": "1 1\n"}, none),
            ("\n:\nx\n0::/" + "a" * 9000 + "\n::", {"cpu.max": "5 0"}, none),
            ("0::/\n", {"cpu.max": "9" * 400 + " 1"}, none),
        ]
        for number, (groups, files, expected) in enumerate(cases):
            with self.subTest(number):
                root = self.home / str(number)
                for name, text in {**files, "groups": groups}.items():
                    (root / name).parent.mkdir(parents=True, exist_ok=True)
                    (root / name).write_text(text)
                self.assertEqual(run("quota", root / "groups", root, program=TRAPPED).stdout, f"{expected}\n")

    def shares(self, path):
        """The share of the time that each scenario had, and the share of the longest run."""
        spent = dict(rows(path, "SELECT scenario, sum(wall_ns) FROM run GROUP BY 1"))
        (longest,), = rows(path, "SELECT max(wall_ns) FROM run")
        return {name: ns / sum(spent.values()) for name, ns in spent.items()}, longest / sum(spent.values())

    def test_scenarios_share_the_time_and_not_the_number_of_runs(self):
        path = self.home / "fair.db"
        farm = self.start(*self.tiny("long", 2000), *self.tiny("short", 5), "--for", "1h", "--jobs", 1, "--db", path)
        wait_for(lambda: committed(path) and rows(path, "SELECT sum(scenario='long') >= 15 FROM run")[0][0],
                 "enough runs")
        farm.kill()
        shares, longest = self.shares(path)
        self.assertLess(abs(shares["long"] - shares["short"]), 2 * longest)

    def test_the_short_swarms_get_most_of_the_time(self):
        wanted = {"short-servers": 0.35, "short-swarm": 0.25, "any-size": 0.05, "servers": 0.05, "swarm": 0.05}
        for number, program in enumerate((PROGRAM, TRAPPED)):
            path = self.home / f"{number}.db"
            farm = self.start("--for", "1h", "--jobs", 1, "--db", path, program=program)
            wait_for(lambda: committed(path) and rows(path, "SELECT count(DISTINCT scenario) > 15 FROM run")[0][0],
                     "enough runs")
            farm.kill()
            shares, longest = self.shares(path)
            for name, share in wanted.items():
                self.assertLess(abs(shares[name] - share), 2 * longest, shares)
            self.assertIn(max(shares, key=shares.get), wanted)

    def test_reports_give_the_sizes_that_each_seed_drew(self):
        done = run("--scenario", "short-swarm", "--seeds", "1..12", "--ndjson", "-", "-q")
        runs = [line for line in map(json.loads, done.stdout.splitlines()) if "seed" in line]
        self.assertEqual(({one["nodes"] for one in runs}, {one["ops"] for one in runs}), ({3, 5}, {100, 200, 400}))
        for one in runs:
            self.assertIn(f" --nodes {one['nodes']} --ops {one['ops']}", one["replay"])

    def test_shards_start_at_different_scenarios(self):
        words = [word for name in "abcdef" for word in self.tiny(name, 1000)]
        for shard, first in enumerate("ace", 1):
            path = self.home / f"{shard}.db"
            farm = self.start(*words, "--for", "1h", "--shard", f"{shard}/3", "--jobs", 1, "--db", path)
            wait_for_runs(path)
            farm.kill()
            self.assertIn((first, shard), rows(path, "SELECT scenario, seed FROM run"
                                                     " WHERE ended_ms=(SELECT min(ended_ms) FROM run)"))

    def test_what_kills_a_run_is_its_result(self):
        calm, budget = None, 10
        for trap, verdict, mention in [("crash", "crash", "crashes (abort) in apply"),
                                       ("exit", "crash", "crashes (exit) in apply"),
                                       ("hang", "hang", "budget"), ("memory", "memory", "limit")]:
            with self.subTest(trap):
                path = self.home / f"{trap}.db"
                done = run("--scenario", "swarm", "--seeds", "1..12", "--jobs", 2, "--budget", budget,
                           "--memory", 256, "--db", path, program=TRAPPED, FARM_TRAP=trap)
                self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
                found = table(path)
                fell = [row for row in found if row[2] == verdict]
                self.assertEqual(len(found), 12)
                self.assertTrue(0 < len(fell) < 12, found)
                self.assertTrue(all(mention in row[4] for row in fell))
                self.assertIn(f"--seed {fell[0][1]} ", done.stdout)
                kept = [row[:4] for row in found if row[2] == "ok"]
                calm = calm or kept
                self.assertEqual(kept, calm)
                # Each hang takes the whole budget, which need only be well above the longest sound run.
                (longest_ns,), = rows(path, "SELECT max(wall_ns) FROM run WHERE verdict='ok'")
                budget = min(10, 2 + 3 * longest_ns // 10**9)


if __name__ == "__main__":
    unittest.main()
