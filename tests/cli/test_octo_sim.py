#!/usr/bin/env python3
"""Tests octo-sim from outside: usage, exit status, reports, traces.

usage: test_octo_sim.py PATH-TO-octo-sim [unittest arguments]
"""
import functools
import json
import os
import pathlib
import re
import resource
import signal
import tempfile
import unittest

from harness import ROOT, FolderCase, execute, take_paths

PROGRAM, = take_paths(1)
HOSTS = ("kernel", "server")
SMALL = ["--nodes", "3", "--ops", "60"]
FIELDS = {"seed": int, "nodes": int, "scenario": str, "host": str, "ops": int, "build": str, "verdict": str,
          "replay": str, "hash": str, "events": int, "virtual_ns": int, "wall_ns": int, "cpu_ns": int,
          "acked": int, "failed": int, "unknown": int, "elections": int, "crashes": int,
          "impaired": int, "lies_told": int, "lies_ended": int,
          "faults": dict, "marks": dict, "excuses": dict, "availability": dict}
NULLABLE = ["property", "event", "why"]
STATUS = {"ok": 0, "broken": 1, "undecided": 4}
U64 = 18446744073709551615
# event, virtual microseconds, node, role and term, what, the rest
TRACE_LINE = re.compile(r"^[ \d]{8} [ \d]{13}\.\d{3} (--|n\d) ([SFPCLH][ \d]{5,}|- {5}-) "
                        r"([ a-z-]{8} \S|snapshot $)")  # A request for a snapshot has no detail.

# Arguments, and what the one line on standard error must mention.
BAD_USAGE = [
    (["--frobnicate"], "--frobnicate"),
    (["-x"], "-x"),
    (["--see", "1"], "--see"),
    (["--node", "3"], "--node"),
    (["--op=3"], "--op"),
    (["--js"], "--js"),
    (["--check"], "--check"),
    (["--keep-go", "--seeds", "1..2"], "--keep-go"),
    (["--seed"], "--seed needs a value"),
    (["--nodes"], "--nodes needs a value"),
    (["--trace"], "--trace needs a value"),
    (["--json=1"], "--json takes no value"),
    (["--quiet=yes"], "--quiet takes no value"),
    (["--nodes", "0"], "1 to 15"),
    (["--nodes", "16"], "1 to 15"),
    (["--nodes", "1000"], "1 to 15"),
    (["--nodes", "-3"], "1 to 15"),
    (["--nodes", "4294967299"], "1 to 15"),
    (["--nodes", "three"], "1 to 15"),
    (["--seed", ""], str(U64)),
    (["--seed", "x"], str(U64)),
    (["--seed", "-1"], str(U64)),
    (["--seed", "+1"], str(U64)),
    (["--seed", " 1"], str(U64)),
    (["--seed", "1 "], str(U64)),
    (["--seed", "12x"], str(U64)),
    (["--seed", "0x10"], str(U64)),
    (["--seed", "1.5"], str(U64)),
    (["--seed", str(U64 + 1)], str(U64)),
    (["--seed", "99999999999999999999999"], str(U64)),
    (["--seed=--nodes"], str(U64)),
    (["--seed", "1\n2"], str(U64)),
    (["--seeds", "1"], "A..B"),
    (["--seeds", "1.."], "A..B"),
    (["--seeds", "..5"], "A..B"),
    (["--seeds", "5..1"], "A..B"),
    (["--seeds", "1..2x"], "A..B"),
    (["--seeds", "1-2"], "A..B"),
    (["--seeds", f"1..{U64 + 1}"], "A..B"),
    (["--seeds", "1..2", "--seed", "1"], "--seed"),
    (["--seeds", "1..2", "--trace", "x"], "--trace"),
    (["--seeds", "1..2", "--html", "x"], "--html"),
    (["--seeds", "1..2", "--until", "5"], "--until"),
    (["--seeds", "1..2", "--dump", "1"], "--dump"),
    (["--record", ""], "--record needs the name of a file"),
    (["--seeds", "1..2", "--record", "x"], "--record"),
    (["--replay", "x", "--seed", "1"], "--replay"),
    (["--replay", "x", "--nodes", "3"], "--replay"),
    (["--replay", "x", "--seeds", "1..2"], "--replay"),
    (["--check-determinism", "--replay", "x"], "--replay"),
    (["--strict", "--findings", "list", "--for", "1s"], "--replay"),
    (["--keep-going"], "--seeds"),
    (["--check-determinism", "--until", "5"], "--until"),
    (["--check-determinism", "--trace", "x"], "--trace"),
    (["--check-determinism", "--html", "x"], "--html"),
    (["--dump", "1", "--json"], "--json"),
    (["--host", "both"], "kernel, server or any"),
    (["--replay", "x", "--host", "kernel"], "--replay"),
    (["--host", "server", "--unbounded"], "'unbounded' needs 'host: kernel'"),
    (["--scenario", "node-requests", "--host", "server"], " needs 'host: kernel'"),
    (["--scenario", "servers-allocations", "--host", "kernel"], "'connection-reset' needs 'host: server'"),
    (["--ops", "0"], "1 to 100000"),
    (["--ops", "100001"], "1 to 100000"),
    (["--faults", "some"], "swarm, none, all or disk"),
    (["--faults", ""], "swarm, none, all or disk"),
    (["--io-errors", "0"], "1 to 50"),
    (["--io-errors", "51"], "1 to 50"),
    (["--io-errors", "5%"], "1 to 50"),
    (["--crash-cycles", "0"], "1 to 100"),
    (["--crash-cycles", "101"], "1 to 100"),
    (["--unbounded=1"], "--unbounded takes no value"),
    (["--until", "0"], "1 to"),
    (["--until", "soon"], "1 to"),
    (["--dump", "0"], "1 to 15"),
    (["--dump", "4", "--nodes", "3"], "1 to 3"),
    (["42"], "42"),
    (["--seed", "1", "extra"], "extra"),
    (["--", "--seed"], "--seed"),
    (["--trace", ""], "--trace"),
    (["--trace", "/nonexistent/folder/file"], "/nonexistent/folder/file"),
    (["--html", "/nonexistent/folder/file"], "/nonexistent/folder/file"),
    (["--trace", "/"], "'/'"),
]
sim = functools.partial(execute, PROGRAM)


def run_json(*words):
    done = sim(*words, "--json")
    lines = done.stdout.splitlines()
    assert len(lines) == 1, done.stdout + done.stderr
    return done.returncode, json.loads(lines[0])


def help_flags():
    return set(re.findall(r"^  (?:-\w, )?(--[a-z-]+)", sim("--help").stdout, re.M))


class Usage(unittest.TestCase):
    def test_bad_usage_is_one_clear_line_and_status_2(self):
        for words, mention in BAD_USAGE:
            with self.subTest(words=words):
                done = sim(*words)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertEqual(done.stdout, "")
                self.assertRegex(done.stderr, r"\Aocto-sim: [^\n]+\n\Z")
                self.assertIn(mention, done.stderr)

    def test_a_full_disk_is_reported(self):
        if not os.path.exists("/dev/full"):
            self.skipTest("no /dev/full")
        done = sim(*SMALL, "--trace", "/dev/full")
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stderr, r"\Aocto-sim: cannot write '/dev/full'[^\n]*\n\Z")
        with open("/dev/full", "w") as full:
            done = execute(PROGRAM, *SMALL, stdout=full)
        self.assertEqual(done.returncode, 3)
        self.assertIn("standard output", done.stderr)

    def test_good_spellings(self):
        for words in (["--seed=7"], ["--seed", "007"], ["--seed", U64], ["--seed", "0"],
                      ["-q"], ["--seed", "1", "--seed", "7"]):
            with self.subTest(words=words):
                self.assertIn(sim(*SMALL, *words).returncode, (0, 1, 4))

    def test_help(self):
        for word in ("--help", "-h"):
            done = sim(word)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            self.assertIn("usage: octo-sim", done.stdout)
            self.assertLessEqual(max(map(len, done.stdout.splitlines())), 100)
        for word in ("0", "1", "2", "3", "4"):
            self.assertRegex(done.stdout, rf"(?s)Exit status.*\b{word} ")
        self.assertEqual(help_flags(), {
            "--env", "--history", "--keep", "--sweep", "--calls", "--memory-hash", "--cost", "--coverage", "--coverage-only",
            "--no-checkpoints", "--counters", "--jobs", "--schema", "--init", "--findings",
            "--baseline", "--shard", "--only-new", "--merge", "--mark", "--why",
            "--seed", "--seeds", "--for", "--keep-going", "--known", "--fail-on-warning", "--scenario", "--list-scenarios", "--host", "--nodes", "--ops", "--faults",
            "--io-errors", "--crash-cycles", "--machine-memory", "--file-system", "--unbounded", "--trace", "--try", "--html", "--record", "--replay", "--strict",
            "--pack", "--pack-secrets", "--near", "--verify", "--tries", "--no-search", "--stall", "--limit", "--date", "--print-scenario", "--exec", "--stacks", "--gdb",
            "--junit", "--markdown", "--sarif", "--branch", "--until", "--dump", "--check-determinism", "--json", "--quiet", "--help", "--version"})

    def test_version(self):
        done = sim("--version")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stdout, r"\Aocto-sim \d+\.\d+\.\d+ [^\n]+\n\Z")

    def test_help_and_manual_know_the_same_flags(self):
        flags = help_flags()
        manual = (ROOT / "docs" / "octo-sim.1.scd").read_text()
        section = manual.split("# FLAGS")[1].split("\n# ")[0]
        self.assertEqual(set(re.findall(r"^\*?.*?\*(--[a-z-]+)\*", section, re.M)) & flags, flags)
        self.assertEqual(set(re.findall(r"\*(--[a-z-]+)\*", manual)), flags)


class Runs(unittest.TestCase):
    def test_summary(self):
        _, run = run_json("--seed", 42, *SMALL, "--faults", "all")
        report = sim("--seed", 42, *SMALL, "--faults", "all").stdout
        self.assertLessEqual(len(report.splitlines()), 13)
        self.assertLessEqual(max(map(len, report.splitlines())), 100)
        self.assertIn(f"{run['acked']} acknowledged, {run['failed']} failed, {run['unknown']} with an unknown", report)
        self.assertEqual("are allowed" in report, run["acked"] < 60)
        injected = re.search(r"(?s)injected(.*)clients", report)[1]
        # These kinds only say more about a fault of another kind.
        twice = ["crash-in-recovery", "majority-crash", *["disk-no-space"] * (run["faults"]["disk-full"] > 0)]
        self.assertEqual(sum(map(int, re.findall(r"\d+", injected))), sum(n for kind, n in run["faults"].items() if kind not in twice))
        self.assertNotIn("operator", injected)
        self.assertRegex(report, rf"(?s)checked .*linearizability.*trace hash {run['hash']}\n  next .*--counters")
        self.assertNotIn("linearizability", sim("--seed", 42, *SMALL, "--unbounded").stdout)

    def test_counters(self):
        done = sim("--seed", 42, *SMALL, "--counters")
        self.assertIn(done.returncode, (0, 1, 4))
        first = done.stdout.splitlines()[0]
        self.assertRegex(first, r"^seed 42: (ok|broken|undecided).*\(3 (nodes|servers), 60 operations\)$")
        for label in ("events ", "elections", "crashes", "restarts", "nodes that may lose data",
                      "silently wrong sectors", "faults", "acknowledged",
                      "failed", "unknown", "virtual time", "wall time", "events per second"):
            self.assertIn(label, done.stdout)
        self.assertRegex(done.stdout, r"trace hash +[0-9a-f]{16}\n")
        self.assertNotIn("\033", done.stdout)
        self.assertEqual(done.stderr, "")

    def test_quiet(self):
        done = sim("--seed", 42, *SMALL, "-q")
        self.assertEqual(done.stdout == "", done.returncode == 0)

    def test_json_has_the_required_fields(self):
        for seed in (0, 7, U64):
            status, run = run_json("--seed", seed, *SMALL)
            for name, kind in FIELDS.items():
                self.assertIsInstance(run.get(name), kind, name)
            for name in NULLABLE:
                self.assertIn(name, run)
            self.assertEqual((run["seed"], run["nodes"], run["ops"]), (seed, 3, 60))
            self.assertRegex(run["hash"], r"\A[0-9a-f]{16}\Z")
            self.assertEqual(status, STATUS[run["verdict"]])
            self.assertEqual(run["acked"] + run["failed"] + run["unknown"], 60)
            self.assertEqual(run["verdict"] == "broken", run["property"] is not None)
            for name in ("faults", "marks", "excuses"):
                self.assertTrue(all(isinstance(count, int) for count in run[name].values()))

    def test_same_seed_same_hash_other_seed_other_hash(self):
        hashes = [run_json("--seed", seed, *SMALL)[1]["hash"] for seed in (5, 5, 6)]
        self.assertEqual(hashes[0], hashes[1])
        self.assertNotEqual(hashes[0], hashes[2])

    def test_the_replay_line_replays(self):
        _, run = run_json("--seed", 9, "--nodes", 3, "--ops", 50, "--faults", "all")
        done = execute("sh", "-c", run["replay"] + " --json")
        self.assertEqual(json.loads(done.stdout)["hash"], run["hash"])

    def test_the_replay_line_has_every_option(self):
        options = ["--faults", "disk", "--io-errors", 5, "--crash-cycles", 2, "--unbounded"]
        _, run = run_json("--seed", 9, "--nodes", 3, "--ops", 50, *options)
        self.assertTrue(run["replay"].endswith(" ".join(map(str, options))), run["replay"])
        done = execute("sh", "-c", run["replay"] + " --json")
        self.assertEqual(json.loads(done.stdout)["hash"], run["hash"])

    def test_disk_faults_leave_the_network_alone(self):
        _, run = run_json("--seed", 4, *SMALL, "--faults", "disk")
        self.assertEqual({name: count for name, count in run["faults"].items() if count > 0 and
                          name.startswith(("message-", "partition-", "clock-", "client-"))}, {})

    def test_crash_cycles_crash_every_node_so_often(self):
        _, run = run_json("--seed", 2, *SMALL, "--faults", "none", "--crash-cycles", 3)
        self.assertGreaterEqual(run["crashes"], 3 * 3)
        self.assertGreaterEqual(run["restarts"], 3 * 3)

    def test_crash_cycles_are_reached_at_a_low_rate_of_crashes(self):
        _, run = run_json("--seed", 1, "--nodes", 5, "--ops", 100, "--faults", "none", "--crash-cycles", 100)
        self.assertEqual(run["verdict"], "ok")
        self.assertGreaterEqual(run["crashes"], 5 * 100)

    def test_io_errors_strike_reads_writes_and_syncs(self):
        _, run = run_json("--seed", 2, *SMALL, "--io-errors", 10)
        for name in ("disk-read-error", "disk-write-error", "disk-sync-error"):
            self.assertGreater(run["faults"][name], 0, name)

    def test_no_faults_means_none(self):
        _, run = run_json("--seed", 3, *SMALL, "--faults", "none")
        self.assertEqual(sum(run["faults"].values()), 0)
        self.assertEqual(run["acked"], 60)

    def test_every_size_of_cluster(self):
        for nodes in range(1, 16):
            status, run = run_json("--seed", 11, "--nodes", nodes, "--ops", 20)
            self.assertIn(status, (0, 1, 4))
            self.assertEqual(run["nodes"], nodes)


class Hosts(unittest.TestCase):
    def test_over_half_of_the_default_seeds_run_servers(self):
        done = sim("--seeds", "1..200", "--nodes", 1, "--ops", 5, "--faults", "none", "--json", "--keep-going")
        *runs, last = map(json.loads, done.stdout.splitlines())
        hosts = [run["host"] for run in runs]
        self.assertEqual((set(hosts), last["host"], len(hosts)), ({"kernel", "server"}, "any", 200))
        self.assertEqual(last["server_runs"], hosts.count("server"))
        self.assertGreater(last["server_runs"], 100)

    def test_naming_a_host(self):
        for seed in range(1, 7):
            _, drawn = run_json("--seed", seed, *SMALL)
            for host in HOSTS:
                _, named = run_json("--seed", seed, *SMALL, "--host", host)
                self.assertEqual(named["host"], host)
                self.assertEqual(named["hash"] == drawn["hash"], host == drawn["host"])
                again = execute("sh", "-c", named["replay"] + " --json")
                self.assertEqual(json.loads(again.stdout)["hash"], named["hash"])

    def test_a_flag_that_needs_the_kernel_selects_it(self):
        *runs, _ = map(json.loads, sim("--seeds", "1..8", *SMALL, "--unbounded", "--json").stdout.splitlines())
        self.assertEqual({run["host"] for run in runs}, {"kernel"})

    def test_a_plan_keeps_its_host_whatever_its_scenario_says(self):
        with tempfile.TemporaryDirectory() as folder:
            scenario, plan = pathlib.Path(folder) / "own.yaml", pathlib.Path(folder) / "run.plan"
            for key, unnamed in ("", "kernel"), ("host: server\n", "server"), ("host: any\n", "kernel"):
                scenario.write_text(f"name: own\nsummary: A test\nnodes: 3\noperations: 30\n{key}")
                for host in HOSTS:
                    _, run = run_json("--scenario", scenario, "--seed", 2, "--host", host, "--record", plan)
                    status, again = run_json("--replay", plan, "--strict")
                    self.assertEqual((status, again["host"], again["hash"]), (0, host, run["hash"]))
                for seed in range(1, 5):
                    plan.write_text(f"octo-plan 2\nscenario {scenario}\nseed {seed}\n")
                    self.assertEqual(run_json("--replay", plan)[1]["host"], unnamed)

    def test_a_recording_with_binary_values_is_utf8(self):
        with tempfile.TemporaryDirectory() as folder:
            plan, again = pathlib.Path(folder) / "given.plan", pathlib.Path(folder) / "again.plan"
            command = r'command="redis set key \xff\xc3(é"'
            plan.write_text(f"octo-plan 2\nop {command}\n", encoding="utf-8")
            self.assertEqual(run_json("--replay", plan, "--record", again)[0], 0)
            self.assertIn(command, again.read_text(encoding="utf-8"))

    def test_a_scenario_sets_the_size_of_the_session_table(self):
        with tempfile.TemporaryDirectory() as folder:
            scenario = pathlib.Path(folder) / "own.yaml"
            for host in HOSTS:
                failed = {}
                for sessions in 4, 200:
                    scenario.write_text(f"name: own\nsummary: A test\nhost: {host}\nnodes: 3\noperations: 200\n"
                                        f"mix: none\nclients:\n  count: 30\nstorage:\n  sessions: {sessions}\n")
                    done = sim("--scenario", scenario, "--seeds", "1..6", "--json")
                    self.assertEqual(done.returncode, 0, done.stdout)
                    failed[sessions] = json.loads(done.stdout.splitlines()[-1])["marks"]["sessions-full"]
                self.assertEqual((failed[4] > 0, failed[200]), (True, 0), host)


class StrictPhase(FolderCase):
    STEPS = {"members", "service", "idle", "backup", "failover", "divergence", "steady", "pile"}

    def runs(self, *words):
        done = sim("--seeds", "1..12", "--ops", 60, *words, "--json")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return [run for run in map(json.loads, done.stdout.splitlines()) if "seed" in run]

    def steps(self, run, count):
        return {step for step in self.STEPS if run["checks"][f"strict-{step}"][count]}

    def test_each_step_is_judged_or_reported_as_not_judged(self):
        for host, nodes, never in (("server", 3, {"pile"}), ("kernel", 3, {"backup", "divergence", "steady"}),
                                   ("server", 1, {"failover", "divergence", "pile"})):
            with self.subTest(host=host, nodes=nodes):
                runs = self.runs("--host", host, "--nodes", nodes)
                for run in runs:
                    self.assertEqual(self.steps(run, "judged") ^ self.steps(run, "not_judged"), self.STEPS)
                    self.assertEqual(self.steps(run, "exempted"), set())
                self.assertEqual(set().union(*(self.steps(run, "judged") for run in runs)), self.STEPS - never)

    def test_it_gives_cases_to_the_checks_that_faults_mostly_exempt(self):
        runs = [run for run in self.runs("--host", "server") if "steady" in self.steps(run, "judged")]
        self.assertGreater(len(runs), 6)
        for run in runs:
            self.assertGreater(run["checks"]["admin-result"]["judged"], 0, run["seed"])
            self.assertGreater(run["checks"]["no-timeout"]["judged"], 0, run["seed"])

    def test_during_faults_those_checks_only_give_a_rate(self):
        runs = self.runs("--host", "server")
        self.assertEqual({run["checks"][check]["exempted"] for run in runs for check in ("no-timeout", "admin-result")}, {0})
        for count in "judged", "exempted":
            self.assertGreater(sum(run["checks"]["no-timeout-in-faults"][count] for run in runs), 0)
        self.assertGreater(sum(run["checks"]["admin-result-in-faults"]["judged"] for run in runs), 0)

    def test_its_kill_and_its_operations_are_not_counted(self):
        runs = [run for run in self.runs("--host", "kernel") if "failover" in self.steps(run, "judged")]
        self.assertIn(0, [run["crashes"] for run in runs])
        self.assertEqual({run["acked"] + run["failed"] + run["unknown"] for run in runs}, {60})

    def test_runs_without_faults_or_liveness_have_none(self):
        scenario = self.home / "safety.yaml"
        scenario.write_text("name: safety\nsummary: Safety alone\nmix: swarm\noracles:\n  liveness: off\n")
        for words in (("--faults", "none"), ("--scenario", scenario)):
            for run in self.runs(*words):
                self.assertEqual(self.steps(run, "judged") | self.steps(run, "not_judged"), set(), words)


class Traces(unittest.TestCase):
    def test_trace_file(self):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder) / "run.trace"
            _, plain = run_json("--seed", 5, *SMALL)
            _, traced = run_json("--seed", 5, *SMALL, "--trace", path)
            self.assertEqual(plain["hash"], traced["hash"], "watching changes nothing")
            lines = path.read_text().splitlines()
            self.assertGreater(len(lines), plain["events"])
            for line in lines:
                self.assertRegex(line, TRACE_LINE)
            events = [int(line[:8]) for line in lines]
            self.assertEqual(events, sorted(events))
            self.assertEqual(events[-1], plain["events"])

    def test_trace_on_standard_output(self):
        done = sim("--seed", 5, *SMALL, "--trace", "-")
        self.assertTrue(all(TRACE_LINE.match(line) for line in done.stdout.splitlines()))
        self.assertTrue(done.stderr.startswith("seed 5: "))
        again = sim("--seed", 5, *SMALL, "--trace", "-")
        self.assertEqual(done.stdout, again.stdout)

    def test_until_and_dump(self):
        done = sim("--seed", 5, *SMALL, "--until", 100, "--dump", 2)
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stdout, r"\Aseed 5: ok up to event 100, .*\n")
        self.assertRegex(done.stdout, r"(?m)^n2 at event 100: ")
        _, run = run_json("--seed", 5, *SMALL, "--until", 100)
        self.assertEqual((run["events"], run["complete"]), (100, False))
        done = sim("--seed", 5, *SMALL, "--dump", 1)
        self.assertRegex(done.stdout, r"(?m)^n1 at event \d+: ")


class Many(unittest.TestCase):
    def test_sums(self):
        done = sim("--seeds", "1..12", *SMALL, "--json", "--keep-going")
        *runs, last = map(json.loads, done.stdout.splitlines())
        self.assertEqual([run["seed"] for run in runs], list(range(1, 13)))
        self.assertTrue(last["summary"])
        self.assertEqual(last["runs"], 12)
        self.assertEqual(last["ok"] + last["broken"] + last["undecided"], 12)
        for name in ("events", "elections", "crashes", "acked", "virtual_ns", "impaired",
                     "lies_told", "lies_ended"):
            self.assertEqual(last[name], sum(run[name] for run in runs), name)
        for name in ("faults", "marks", "excuses"):
            for kind, count in last[name].items():
                self.assertEqual(count, sum(run[name][kind] for run in runs), kind)
        alone = run_json("--seed", 12, *SMALL)[1]
        self.assertEqual(alone["hash"], runs[11]["hash"], "a reused block changes nothing")

    def test_report(self):
        short = sim("--seeds", "1..1", *SMALL).stdout
        self.assertRegex(short, r"^seeds 1\.\.1: 1 run, 1 ok, ")
        self.assertLessEqual(len(short.splitlines()), 10)
        done = sim("--seeds", "1..5", *SMALL, "--keep-going", "--counters")
        self.assertRegex(done.stdout, r"(?m)^seeds 1\.\.5: 5 runs, \d+ ok, ")
        for label in ("coverage probes", "liveness excuses", "runs per second", "acknowledged"):
            self.assertIn(label, done.stdout)
        self.assertEqual(done.stderr, "")

    def test_reports_count_the_cases_of_checks(self):
        checks = json.loads(sim("--seed", "3", *SMALL, "--json").stdout)["checks"]
        expected = {name: tuple(counts.values()) for name, counts in checks.items() if any(counts.values())}
        self.assertTrue(expected)
        for words in (["--seeds", "3..3", "--counters"], ["--seed", "3", "--counters"]):
            rows = re.findall(r"(?m)^    (\S+) +(\d+) +(\d+) +[\d.]+ % +(\d+)$", sim(*words, *SMALL).stdout)
            self.assertEqual({name: tuple(map(int, counts)) for name, *counts in rows}, expected)

    def test_the_last_seed_of_all(self):
        done = sim("--seeds", f"{U64 - 1}..{U64}", *SMALL, "--json", "--keep-going")
        self.assertEqual(len(done.stdout.splitlines()), 3)


class Plans(FolderCase):
    def setUp(self):
        self.plan = self.home / "run.plan"

    def test_a_recording_replays_to_the_same_hash(self):
        for flags in (*(["--host", host, "--faults", mix] for host in HOSTS for mix in ("swarm", "all")),
                      ["--faults", "disk", "--io-errors", "10"],
                      ["--crash-cycles", "2"], ["--unbounded", "--faults", "disk"]):
            _, run = run_json("--seed", 11, *SMALL, *flags, "--record", self.plan)
            _, again = run_json("--replay", self.plan)
            self.assertEqual((again["hash"], again["seed"]), (run["hash"], 11), flags)
            self.assertIn(f"--replay {self.plan}", again["replay"])

    def test_a_recording_replaces_a_file_completely_or_not_at_all(self):
        def files_limit():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (200, 200))

        link = self.home / "link.plan"
        link.symlink_to(self.plan.name)
        self.plan.write_text("an earlier plan\n")
        self.plan.chmod(0o640)
        done = execute(PROGRAM, "--seed", 11, *SMALL, "--record", link, status=2, preexec_fn=files_limit)
        self.assertIn("File too large", done.stderr)
        self.assertEqual(self.plan.read_text(), "an earlier plan\n")
        execute(PROGRAM, "--seed", 11, *SMALL, "--record", link, status=0)
        self.assertTrue(link.is_symlink() and self.plan.read_text().startswith("octo-plan"))
        self.assertEqual(self.plan.stat().st_mode & 0o777, 0o640)
        self.assertEqual(sorted(self.home.glob("*.plan*")), [link, self.plan])
        longest = self.home / ("x" * 255)  # No temporary name fits beside it.
        longest.touch()
        execute(PROGRAM, "--seed", 11, *SMALL, "--record", longest, status=0)
        self.assertEqual(longest.read_bytes(), self.plan.read_bytes())

    def test_a_recording_goes_to_a_descriptor_or_to_a_new_file_with_the_longest_name(self):
        longest = self.home / ("x" * 255)
        execute(PROGRAM, "--seed", 11, *SMALL, "--record", longest, status=0)
        for create in tempfile.TemporaryFile, tempfile.NamedTemporaryFile:
            with create(dir=self.home) as file:
                execute(PROGRAM, "--seed", 11, *SMALL, "--record", f"/dev/fd/{file.fileno()}", status=0,
                        pass_fds=[file.fileno()])
                self.assertEqual(file.read(), longest.read_bytes())

    def test_a_recording_spares_the_unfinished_file_of_a_process_with_the_same_id(self):
        execute("sh", "-c", 'echo another >"$0.$$.new"; exec "$@"', self.plan, PROGRAM, "--seed", 11, *SMALL,
                "--record", self.plan, status=0)
        self.assertTrue(self.plan.read_text().startswith("octo-plan"))
        self.assertEqual([path.read_text() for path in self.home.glob("*.new")], ["another\n"])

    def test_a_line_that_is_taken_out_changes_the_run(self):
        _, run = run_json("--seed", 11, *SMALL, "--faults", "all", "--record", self.plan)
        lines = self.plan.read_text().splitlines()
        self.plan.write_text("\n".join(line for line in lines if not re.match(r"crash by=n\d time=", line)))
        _, again = run_json("--replay", self.plan)
        self.assertNotEqual(again["hash"], run["hash"])
        self.assertLess(again["crashes"], run["crashes"])

    def test_what_never_matched_is_reported(self):
        run_json("--seed", 11, *SMALL, "--record", self.plan)
        self.plan.write_text(self.plan.read_text() + "crash of=9999 fault=kill bits=0\n")
        self.assertIn("never matched; the first: crash window=9999", sim("--replay", self.plan).stderr)

    def test_a_bad_plan_is_refused(self):
        for text, wants in (("octo-plan 9\n", f"{self.plan}:1: expected 'octo-plan 1'"),
                            ("octo-plan 2\nhost any\n", f"{self.plan}:2: host needs kernel, server or programs"),
                            ("octo-plan 2\nhost server\nunbounded 1\n", "needs 'host: kernel'"),
                            ("octo-plan 1\nnodes 0\n", f"{self.plan}:2: nodes needs")):
            self.plan.write_text(text)
            done = sim("--replay", self.plan)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn(wants, done.stderr)
        _, run = run_json("--seed", 11, *SMALL, "--record", self.plan)
        whole = self.plan.read_bytes()
        for flag in ("--record", "--trace"):
            done = sim("--replay", self.plan, flag, self.plan.parent / "." / self.plan.name)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn("is named twice", done.stderr)
            self.assertEqual(self.plan.read_bytes(), whole)
        for damage in (whole[:20] + b"\0" + whole[20:], whole + whole):
            self.plan.write_bytes(damage)
            self.assertEqual(sim("--replay", self.plan).returncode, 2)
        done = execute(PROGRAM, "--replay", "-", "--json", input=whole, text=False)
        self.assertEqual(json.loads(done.stdout)["hash"], run["hash"])
        done = sim("--replay", self.plan.parent / "none")
        self.assertEqual(done.returncode, 2)
        self.assertIn("cannot read", done.stderr)
        done = sim("--seed", 1, *SMALL, "--record", self.plan.parent / "none" / "x")
        self.assertEqual(done.returncode, 2)
        self.assertIn("cannot write", done.stderr)


class Drawn(FolderCase):
    def test_a_short_run_without_an_answer_passes_and_is_counted(self):
        for seed in range(1, 400):
            status, run = run_json("--seed", seed, "--ops", 1, "--nodes", 3, "--host", "server")
            self.assertEqual(status, 0, run["why"])
            if run["failed"] == 1:
                self.assertIn("this run acknowledged no operation",
                              sim("--seed", seed, "--ops", 1, "--nodes", 3, "--host", "server").stdout)
                return self.assertEqual(run["checks"]["exercised"]["not_judged"], 1)
        self.fail("no run had its operation refused")

    def test_a_run_of_the_second_state_machine_replays(self):
        plan = self.home / "run.plan"
        for seed in range(1, 200):
            status, run = run_json("--seed", seed, *SMALL, "--host", "server", "--record", plan)
            self.assertEqual(status, 0, run["why"])
            if "second-machine" in plan.read_text():
                status, again = run_json("--replay", plan, "--strict")
                return self.assertEqual((status, again["hash"]), (0, run["hash"]))
        self.fail("no run had the second state machine")


class Determinism(unittest.TestCase):
    def test_check(self):
        done = sim("--seed", 5, *SMALL, "--check-determinism")
        self.assertIn("runs are equal after every event, and so is the replay", done.stdout)
        self.assertIn(done.returncode, (0, 1, 4))
        _, run = run_json("--seed", 5, *SMALL, "--check-determinism")
        self.assertTrue(run["deterministic"])
        self.assertEqual(run["hash"], run_json("--seed", 5, *SMALL)[1]["hash"])

    def test_many(self):
        done = sim("--seeds", "1..4", *SMALL, "--check-determinism", "--json", "--keep-going")
        *runs, last = map(json.loads, done.stdout.splitlines())
        self.assertEqual((len(runs), last["different"]), (4, 0))


if __name__ == "__main__":
    unittest.main()
