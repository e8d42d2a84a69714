"""Shared starts and checkpoints (docs/programs/speed.md). A copy that fails leaves a note on standard error."""
import ctypes
import json
import os
import pathlib
import re
import resource
import select
import shutil
import signal
import subprocess
import sys
import unittest

from scenario import BUILD, HERE, TOOLS, Case
from harness import WAIT_SECONDS, wait_for

sys.path.append(str(HERE.parent.parent / "bench/real-bugs"))
from meter import pidfd_open  # noqa: E402

IN_ACCESS = 1
START_READS = 100  # Octo's own reads, for digests, are far fewer.
PAUSE = "steps:\n  - at 600ms pause n1 for 100ms\n"
KILLS = "faults:\n  kill: on\n  pause: on\nschedule:\n  down: 100ms\n  pause: 100ms\n"
SLOW_START = "dd if=/dev/zero of=/dev/null bs=1 count={} 2>/dev/null; "
HIDING_LOG = """
import json, sys, time
log = []
for op in map(json.loads, sys.stdin):
    time.sleep(0.01)
    log += [op["value"]] * (op["f"] == "send")
    shown = [record for record in enumerate(log) if record[0] >= op["value"] and (record[1] != 2 or len(log) >= 9)]
    print(json.dumps({"type": "ok", "value": len(log) - 1 if op["f"] == "send" else shown}), flush=True)
"""


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def parents():
    found = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        try:
            found[int(name)] = int(pathlib.Path(f"/proc/{name}/stat").read_text().rsplit(")", 1)[1].split()[1])
        except OSError:
            pass
    return found


def family(first):
    """Returns a process and its descendants, each with its parent."""
    members, known = {first: 0}, parents()
    while more := {child: parent for child, parent in known.items() if parent in members and child not in members}:
        members |= more
    return members


def memory_mib(first):
    """Shared pages count once."""
    kib = 0
    for member in family(first):
        try:
            kib += sum(map(int, re.findall(r"\nPss: +(\d+)", pathlib.Path(f"/proc/{member}/smaps_rollup").read_text())))
        except OSError:
            pass
    return kib >> 10


class Checkpoints(Case):
    def copied(self, mode="", **keys):
        shutil.copy(BUILD / "tests/copied", self.folder)
        self.scenario(**{"node": f"exec $OCTO_FILES/copied {mode}", "check": "true", "time": "1400ms",
                         "more": PAUSE, **keys})

    def served(self, flaws="", workload="set", start=300, **keys):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        self.scenario(**{"nodes": 3, "mix": "swarm", "workload": workload, "time": "600ms", "recovery": "2s", "clients": 2,
                         "invoke": "exec $OCTO_FILES/workloads invoke", "more": "schedule:\n  down: 100ms\n  cut: 200ms\n",
                         "node": SLOW_START.format(start) + f"exec $OCTO_FILES/workloads serve {workload} {flaws}", **keys})

    def seeds(self, seeds, *words, program="octo-sim", note="", **how):
        """Returns the runs of a range, without what depends on real time."""
        done = self.tool(program, "--scenario", self.folder / "test.yaml", "--seeds", seeds, "--keep-going", "--json",
                         "--memory-hash", *words, **how)
        self.assertRegex(done.stderr, f"^{note}$")
        runs = [json.loads(line) for line in done.stdout.splitlines()[:-1]]
        self.assertTrue(runs)
        return [{key: value for key, value in run.items() if key not in ("wall_ns", "cpu_ns", "replay")} for run in runs]

    def farm(self, *words):
        done = self.tool("octo-farm", "--scenario", "test.yaml", "--ndjson", "runs.json", *words)
        runs = map(json.loads, (self.folder / "runs.json").read_text().splitlines())
        return {run["seed"]: run["hash"] for run in runs if "seed" in run}, done.stderr


class Copies(Checkpoints):
    def test_a_copy_has_all_state_also_for_an_ordinary_user(self):
        self.folder.chmod(0o755)
        shutil.copy(TOOLS / "octo-sim", self.folder)
        nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}
        for more, environment in (PAUSE, {}), (PAUSE + "disk:\n  file-system: ext4\n", {"OCTO_CPUID": "patch"}):
            self.copied(more=more)
            runs = self.seeds("1..3", program=self.folder / "octo-sim", env=environment, **nobody)
            self.assertEqual([run["verdict"] for run in runs], ["ok"] * 3, runs[0]["why"])
            self.assertEqual(len({run["memory_hash"] for run in runs}), 3)
            self.assertEqual(runs, self.seeds("1..3", "--no-checkpoints", env=environment))

    def test_a_seed_a_range_a_farm_and_a_replay_agree(self):
        self.served()
        runs = self.seeds("14..18")
        self.assertEqual(runs, self.seeds("14..18", "--no-checkpoints"))
        for jobs in 1, 2:
            self.assertEqual(self.farm("--seeds", "14..18", "--jobs", jobs), ({run["seed"]: run["hash"] for run in runs}, ""))
        for run in runs[1:3]:
            alone = self.run_seed("--memory-hash", "--record", "run.plan", seed=run["seed"])
            replay = json.loads(self.tool("octo-sim", "--replay", "run.plan", "--memory-hash", "--json", "--strict").stdout)
            for other in alone, replay:
                self.assertEqual((other["hash"], other["memory_hash"]), (run["hash"], run["memory_hash"]))

    def test_six_seeds_pay_for_one_start(self):
        self.scenario(node=SLOW_START.format(3000) + "exec sleep 99", check="true", more=PAUSE)
        costs = []
        for seeds in "1..1", "1..6":
            before = cpu_seconds()
            self.seeds(seeds)
            costs.append(cpu_seconds() - before)
        self.assertLess(costs[1], 3.5 * costs[0])

    def test_without_a_copy_the_runs_are_the_same_and_a_note_says_why(self):
        for mode, why in ("vfork", "share their memory"), ("private", "mapped privately"):
            self.copied(mode)
            self.assertEqual(self.seeds("1..3", note=f"octo-sim: note: runs begin at the start.*{why}.*\n"),
                             self.seeds("1..3", "--no-checkpoints"))

    def test_a_farm_keeps_no_checkpoint_beyond_its_memory(self):
        self.copied("large")
        hashes, errors = self.farm("--seeds", "1..2", "--jobs", 1, "--memory", 128)
        self.assertRegex(errors, "note: runs begin at the start.*more memory")
        self.assertEqual(self.farm("--seeds", "1..2", "--jobs", 1), (hashes, ""))

    def test_a_farm_stays_within_its_memory_from_group_to_group(self):
        """A checkpoint keeps 80 MiB, and so does the seed that starts alone. The next group replaces the checkpoint."""
        def peak_mib(mode):
            self.copied(mode)
            sizes = []
            with self.spawn(TOOLS / "octo-farm", "--scenario", "test.yaml", "--seeds", "15..17", "--jobs", 1, "--memory", 384,
                            "-q") as farm:
                wait_for(lambda: sizes.append(memory_mib(farm.pid)) or farm.poll() is not None, "the end of the farm")
                self.assertEqual(farm.returncode, 0)
            return max(sizes)

        own, large = peak_mib(""), peak_mib("large")  # With sanitizers, Octo's own memory is almost that of a third copy.
        self.assertTrue(80 < large < own + 2.5 * 80, (own, large))

    def test_no_process_outlives_a_kill(self):
        """The victim is octo-sim itself, the process that holds the checkpoint, a farm, or its worker."""
        self.copied(time="1h")
        for program, words, depth in (("octo-sim", [], 0), ("octo-sim", [], 1), ("octo-farm", ["--jobs", 1], 0),
                                      ("octo-farm", ["--jobs", 1], 1)):
            with self.subTest(program=program, depth=depth), self.spawn(
                    TOOLS / program, "--scenario", "test.yaml", "--seeds", "1..3", "-q", *words) as first:
                # A checkpoint and its copy have two processes each.
                least = 7 + (program == "octo-farm")
                wait_for(lambda: len(family(first.pid)) >= least, "a copy")
                members = family(first.pid)
                victim = first.pid if depth == 0 else min(child for child in members if members[child] == first.pid)
                ends = []
                for member in members:
                    try:
                        ends.append(pidfd_open(member))
                    except ProcessLookupError:
                        pass
                os.kill(victim, signal.SIGKILL)
                first.end()
                for end in ends:
                    self.assertTrue(select.select([end], [], [], WAIT_SECONDS)[0])
                    os.close(end)


class Starts(Checkpoints):
    def trace(self, seed, *words):
        self.run_seed("--trace", "run.trace", *words, seed=seed)
        return (self.folder / "run.trace").read_text()

    def test_a_group_shares_its_start_and_no_more(self):
        self.served(start=1)
        starts, plans = {}, {}
        for seed in 2, 3, 16, 17:
            starts[seed] = self.trace(seed, "--record", "run.plan").split(" serves ")[0].split("\n", 1)[1]
            plans[seed] = (self.folder / "run.plan").read_text()
        self.assertEqual(starts[2], starts[3])
        self.assertEqual(len(set(starts.values())), 3)
        self.assertEqual([re.search(r"\nstart (\w+)", plan)[1] for plan in plans.values()],
                         ["shared", "shared", "faulty", "shared"])
        self.assertNotEqual(*(re.findall("\nop .*", plans[seed]) for seed in (2, 3)))
        mixes = set()
        for seed in self.seeds_until("four mixes of faults in one group", most=15):
            mixes.add(frozenset(kind for kind, count in self.run_seed(seed=seed)["faults"].items() if count))
            if len(mixes) > 3:
                break

    def test_a_plan_without_the_header_starts_by_its_own_seed(self):
        self.scenario(node="od -An -N8 -tx8 /dev/urandom; exec sleep 99", check="true", more=PAUSE)
        printed = []
        for header in "seed 1", "seed 2", "seed 2\nstart shared":
            (self.folder / "hand.plan").write_text(f"octo-plan 2\nscenario test.yaml\n{header}\n")
            printed.append(re.search(r" log +(\w{16})", self.tool("octo-sim", "--replay", "hand.plan", "--trace", "-").stdout)[1])
        self.assertNotEqual(printed[0], printed[1])
        self.assertEqual(printed[0], printed[2])
        (self.folder / "hand.plan").write_text("octo-plan 2\nscenario test.yaml\nstart soon\n")
        self.assertRegex(self.tool("octo-sim", "--replay", "hand.plan", status=2).stderr, "3.*start needs own, shared or faulty")

    def test_a_clock_has_a_fault_only_if_the_plan_says_so(self):
        self.scenario(check="true", more=PAUSE + "faults:\n  clock-offset: on\n  clock-drift: on\n")
        run = self.run_seed("--record", "run.plan", seed=2)
        self.assertNotIn(0, (run["faults"]["clock-offset"], run["faults"]["clock-drift"]))
        self.assertIn(run["hash"], self.tool("octo-sim", "--replay", "run.plan", "--strict", status=0).stdout)
        (self.folder / "run.plan").write_text(re.sub(r"(?m)^clock .*\n", "", (self.folder / "run.plan").read_text()))
        self.assertNotRegex(self.tool("octo-sim", "--replay", "run.plan", "--trace", "-").stdout, "fault +clock")

    def test_programs_that_work_alone_share_nothing(self):
        for keys in {"check": "true"}, {"check": "true", "mix": "swarm"}, {"check-node": "true", "more": PAUSE}:
            self.scenario(node="od -An -N8 -tx8 /dev/urandom; exec sleep 99", **keys)
            self.assertEqual(len({re.search(r" log +(\w{16})", self.trace(seed))[1] for seed in (1, 2, 3)}), 3, keys)


class Searches(Checkpoints):
    def forgetful(self, **keys):
        """n1 loses its data when it is killed. Each node logs three lines at its start, and one more at a restart."""
        self.served(**{"mix": "none", "recovery": "300ms", "time": "600ms", "more": KILLS, "nodes": 2, "node": (
            "echo starts; [ -e ran ] && echo recovers from 1 crash; : >ran; echo listens; echo is ready; " +
            SLOW_START.format(300) + "exec $OCTO_FILES/workloads serve set forgets"), **keys})
        return self.failing_run("consistency: lost")["seed"]

    def minimize(self, seed, *words):
        return self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, *words, status=0)

    def test_the_minimized_plan_depends_on_neither_checkpoints_nor_jobs(self):
        seed = self.forgetful()
        done = self.minimize(seed, "--for", "1h", "--jobs", 2)
        self.assertNotIn("note", done.stderr)
        self.assertEqual(self.minimize(seed, "--for", 3600, "--no-checkpoints").stdout.split("\n\n", 1)[1],
                         done.stdout.split("\n\n", 1)[1])
        self.assertLessEqual(done.stdout.count("\n"), 50)
        report, plan, story = re.fullmatch(r"(?s)(.*)\n(octo-plan .*)What happens:(.*)", done.stdout).groups()
        self.assertNotRegex(report + plan, "Time ran out|\ninput ")
        self.assertEqual(re.findall(r"(?m)^(crash|op) ", plan), ["crash", "op"])
        self.assertEqual(re.findall(r"n1 \| (.*)", story), ["recovers from 1 crash"])
        (self.folder / "brief.plan").write_text(plan)
        self.assertEqual(self.tool("octo-sim", "--replay", "brief.plan", "--strict", status=1).stderr, "")

    def test_a_plan_is_refused_if_its_programs_are_fixed_meanwhile(self):
        """The node reads its file at the start. If the fix comes too late for the minimizer, its story has the failure."""
        (self.folder / "mode").write_text("wrong\n")
        self.served(nodes=1, mix="none", recovery="300ms", time="2s", load="20/s", more="", node=(
            "read mode <$OCTO_FILES/mode; (sleep 1.5; [ $mode = right ] || echo octo: violated x y) & " +
            SLOW_START.format(300) + "exec $OCTO_FILES/workloads serve set"))
        minimizer = self.spawn(TOOLS / "octo-min", "--scenario", "test.yaml", "--seed", 1, "-o", "short.plan",
                               stderr=subprocess.PIPE)
        short = self.folder / "short.plan"
        wait_for(lambda: short.exists() and short.read_text().count("\nop ") < 2, "a short plan")
        (self.folder / "mode").write_text("right\n")
        told, errors = minimizer.communicate()
        if minimizer.returncode == 0:
            self.assertIn("Failure: ", told)
        else:
            self.assertIn("does not fail when it is replayed", errors)

    def test_crashes_before_the_one_that_matters_are_removed(self):
        """Its line names the node's fourth incarnation, and has to do without that."""
        self.scenario(node="[ ! -e busy ] || echo octo: violated x y; sleep 1; : >busy; sync . busy; rm busy; exec sleep 99",
                      check="true", time="3s", more="faults:\n  kill: on\n  crash-at-io: on\n")
        kills = "".join(f"crash by=n1 time={time}00ms fault=kill down=10ms\n" for time in (8, 9, 10))
        (self.folder / "long.plan").write_text(
            f"octo-plan 2\nscenario test.yaml\nbase calm\nquiet-ns 3000000000\n{kills}"
            "crash-at-io by=n1 life=4 what=unlink path=busy nth=1 how=before down=10ms\n")
        plan = self.tool("octo-min", "long.plan", status=0).stdout
        self.assertEqual(re.findall(r"(?m)^crash.* fault=(\S+)", plan), ["power-loss"])
        self.assertRegex(plan, r"just before n1 deletes 'busy', n1 loses power\n")

    def test_a_power_loss_loses_only_the_change_that_matters(self):
        self.one_loss_is_left("faults:\n  power-loss: on\n", "crash by=n1 time=1s fault=power-loss down=10ms\n")

    def test_the_step_power_off_loses_only_the_change_that_matters(self):
        self.one_loss_is_left("steps:\n  - at 1s power off n1 for 10ms\n", "step of=1\n")

    def one_loss_is_left(self, faults, lines):
        self.scenario(setup="touch a b c d e f", check="true", time="3s",
                      node="[ ! -e ran -o -s c ] || echo octo: violated x y; : >ran; sync .; "
                           "for name in a b c d e f; do echo 1 >>$name; done; exec sleep 99",
                      more=f"{faults}disk:\n  file-system: btrfs\n")
        (self.folder / "long.plan").write_text(f"octo-plan 2\nscenario test.yaml\nbase calm\nquiet-ns 3000000000\n{lines}")
        for given in "long.plan", "short.plan":
            self.tool("octo-min", given, "-o", "short.plan", status=0)
            plan = (self.folder / "short.plan").read_text()
            self.assertEqual(re.findall(r'(?m)(?:^file-lost .* path=| loses="write )(\w+)[ "]', plan), ["c"], plan)
            self.assertRegex(plan, r"n1 loses the write of 2 bytes at 0 of c, [^;]*\(missing: fsync of c\)"
                                   r"; keeps the write of 2 bytes at 0 of f and 2 more changes\n")
            self.assertEqual(self.tool("octo-sim", "--replay", "short.plan", "--strict", status=1).stderr, "")

    def test_a_story_names_an_orderly_stop_and_a_crash_of_all_nodes(self):
        self.scenario(node="echo >>starts; [ $(wc -l <starts) != 3 ] || echo octo: violated x y; exec sleep 99", nodes=3,
                      check="true", time="20s", more="faults:\n  kill: on\n  majority-crash: on\n"
                                                     "steps:\n  - at 100ms terminate n2 for 100ms\n")
        for seed in self.seeds_until("a failure after a crash of a majority"):
            run = self.run_seed("--trace", "trace", seed=seed)
            if run["property"] == "always" and run["faults"]["majority-crash"]:
                break
        story = self.tool("octo-view", "trace", "--story", "-", status=0).stdout
        self.assertIn("n2 gets SIGTERM\n", story)
        self.assertRegex(story, r"Faults: .*\d kills \(n\d, n\d")

    def test_a_story_has_one_frame_of_a_stack_trace(self):
        self.scenario(node="[ ! -e ran ] || { printf '\\tat %s\\n' a b c; seq 4; echo octo: violated x y; }; : >ran; exec sleep 99",
                      check="true", time="3s", nodes=3, more="faults:\n  kill: on\n  majority-crash: on\n")
        story = self.minimize(self.failing_run("always: x")["seed"]).stdout.split("What happens:")[1]
        self.assertEqual(re.findall(r"\| +at (.)", story), ["a"], story)
        self.assertNotIn("a client", story)

    def test_a_skipped_record_is_minimized_to_its_loss(self):
        """Polls lack the value 2, until there are nine records."""
        (self.folder / "log.py").write_text(HIDING_LOG)
        self.scenario(workload="log", invoke="exec python3 -S $OCTO_FILES/log.py", clients=1, time="600ms", recovery="200ms")
        seed = self.failing_run("consistency: skipped", besides="consistency: lost")["seed"]
        told = self.minimize(seed).stdout
        self.assertRegex(told, r"(?s)^consistency: lost\n.*Moved from 'consistency: skipped'.*expect consistency: lost")
        self.assertEqual(re.findall(r'(?m)^op .*"(.*)"', told), ["send 2"])
        self.assertRegex(self.minimize(seed, "--same-seed", "--for", 1).stdout, "^consistency: skipped")

    def test_a_farm_minimizes_programs(self):
        self.scenario(node="[ -e ran ] && echo octo: violated x y; : >ran; exec sleep 99", check="true", time="3s", more=KILLS)
        self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--html", "farm.html", "--pictures", status=1)
        plan = (self.folder / "farm-test-1.plan").read_text()
        self.assertEqual(re.findall(r"(?m)^(crash|pause) ", plan), ["crash"])

    def test_a_search_saves_its_plan_and_says_that_time_ran_out(self):
        """The first candidate lacks the pause, so it does not fail, and goes on to a thousand slow system calls."""
        self.scenario(node="sleep 0.65; case $(date +%N) in 7*) echo octo: violated x y;; esac; " + SLOW_START.format(300) +
                      "exec dd if=/dev/zero of=/dev/null bs=256M", check="true", time="1h", more=PAUSE)
        words = ["--scenario", "test.yaml", "--seed", 1, "-o", "best.plan"]
        with self.spawn(TOOLS / "octo-min", *words, "--for", 0):
            wait_for((self.folder / "best.plan").exists, "a plan")
        self.assertIn("had not finished", (self.folder / "best.plan").read_text())
        self.assertEqual(self.tool("octo-sim", "--replay", "best.plan", status=1).stderr, "")
        self.assertIn("Time ran out", self.tool("octo-min", *words, "--for", "1s", status=0).stdout)
        self.assertIn("Time ran out", (self.folder / "best.plan").read_text())

    def test_a_search_that_runs_out_of_time_singles_out_no_fault(self):
        """A candidate that lacks one of the pauses does not fail, and is as slow as above."""
        self.scenario(node="sleep 0.65; sleep 0.15; case $(date +%N) in 9*) echo octo: violated x y;; esac; " +
                      SLOW_START.format(300) + "exec dd if=/dev/zero of=/dev/null bs=256M", check="true", time="1h",
                      more=PAUSE + "  - at 820ms pause n1 for 100ms\n")
        told = self.tool("octo-min", "--scenario", "test.yaml", "--seed", 1, "--for", "1s", status=0).stdout
        self.assertRegex(told, r"Faults: \(perhaps not all needed\) 2 pauses")
        self.assertNotIn("Fault at", told)

    def test_a_sweep_is_the_same_from_checkpoints(self):
        shutil.copy(BUILD / "tests/linux-saver", self.folder / "saver")
        self.scenario(setup="head -c 8 /dev/zero >state", time="100ms", more="faults:\n  crash-at-io: on\n",
                      node=SLOW_START.format(300) + "exec $OCTO_FILES/saver write",
                      **{"check-node": "exec $OCTO_FILES/saver write check"})
        sweeps = []
        for words in [], ["--no-checkpoints"]:
            done = self.tool("octo-sim", "--scenario", "test.yaml", "--sweep", "plans", "--keep-going", *words, status=1)
            self.assertEqual(done.stderr, "")
            sweeps.append([re.sub(r" in [\d.]+ s", "", done.stdout),
                           *(plan.read_text() for plan in sorted((self.folder / "plans").iterdir()))])
        self.assertEqual(*sweeps)


class Recordings(Checkpoints):
    """Runs that record a plan, collect its events or survey its cause give the same from a checkpoint."""

    def test_a_journal_tells_the_same_as_a_run_from_the_start(self):
        """The last line is the kill, which loses the set. Each start reads two files of the host in turns."""
        for name in "ab":
            (self.folder / name).write_text("\n")
        reads = f"for i in $(seq {START_READS // 2}); do read x <$OCTO_FILES/a; read x <$OCTO_FILES/b; done"
        self.served(mix="none", nodes=1, time="1s", recovery="300ms", clients=1, load="20/s",
                    more="faults:\n  power-loss: on\n  kill: on\n  disk-sync-error: on\ndisk:\n  file-system: btrfs\n",
                    node=f"echo starts; [ -e c ] || {reads}; : >c; sync . c; (sleep 0.1; echo 1 >>c; sync c; mv c d; "
                         "echo 2 >c) & exec $OCTO_FILES/workloads serve set forgets")
        (self.folder / "hand.plan").write_text(
            "octo-plan 2\nscenario test.yaml\nbase calm\nquiet-ns 1000000000\n"
            'wait time=50ms trigger="when the cluster serves"\n'
            "io-fault by=n1 what=sync path=c nth=1 how=pages-dropped from=60ms\n"
            "crash by=n1 time=300ms fault=power-loss down=10ms\ncrash by=n1 time=800ms fault=kill down=10ms\n")
        libc = ctypes.CDLL(None)
        events = libc.inotify_init1(os.O_NONBLOCK)
        self.addCleanup(os.close, events)
        self.assertGreater(libc.inotify_add_watch(events, bytes(self.folder), IN_ACCESS), 0)
        printed, starts = [], []
        for mode in "direct", "journal":
            printed.append(self.tool(BUILD / "tests/journals", mode, "hand.plan", status=0).stdout)
            starts.append(len(re.findall(rb"\0[ab]\0{15}", os.read(events, 1 << 20))) // START_READS)
        self.assertEqual(*printed)
        self.assertEqual(starts, [4, 1])
        self.assertLessEqual({"traced", "event", "cited", "lost", "site", "injects", "failed", "file-lost", "crash", "op"},
                             set(re.findall(r"(?m)^\S+", printed[0])))

    def test_an_entry_has_the_same_plan_story_and_diagram(self):
        self.served(mix="none", nodes=1, time="1s", recovery="300ms", clients=1, load="5/s", setup="touch a b c",
                    more="faults:\n  power-loss: on\ndisk:\n  file-system: btrfs\nschedule:\n  down: 50ms\n",
                    node=f"echo starts; [ -e ran ] || {SLOW_START.format(100)}: >ran; sync . ran; "
                         "[ ! -e saved -o -s b ] || echo octo: violated x y; (sleep 0.2; for name in a b c; "
                         "do echo 1 >>$name; done; : >saved; sync . saved) & exec $OCTO_FILES/workloads serve set")
        seed = self.failing_run("always: x", besides=".*")["seed"]
        files = []
        for words in [], ["--no-checkpoints"]:
            shutil.rmtree(self.folder / "list", ignore_errors=True)
            self.tool("octo-sim", "test.yaml", "--findings", "list", "--seeds", f"{seed}..{seed}", "--jobs", 1, *words, status=1)
            files.append({path.name: path.read_text() for path in self.folder.glob("list/1-*/*")})
        self.assertEqual(*files)
        self.assertIn("run.html", files[0])
        self.assertRegex(files[0]["failure.plan"], r"(?s)\nrate .*missing: fsync of b|missing: fsync of b.*\nrate ")


if __name__ == "__main__":
    unittest.main()
