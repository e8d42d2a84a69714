#!/usr/bin/env python3
"""Tests scenarios from outside: the built-in ones, files of the user's own, what is refused.

usage: test_scenarios.py PATH-TO-octo-sim [unittest arguments]
"""
import functools
import json
import os
import pathlib
import re
import tempfile
import unittest

from harness import ROOT, FolderCase, execute, take_paths

PROGRAM, = take_paths(1)
HEAD = "name: mine\nsummary: A test\n"
SWITCH = "on/off, true/false or yes/no"
KINDS = {2: "vote", 3: "main", 4: "recovery", 5: "snapshot"}  # of files, as traces number them

# A file, and what the one line on standard error must say of it.
REFUSED = [
    ("", "the scenario is empty"),
    ("faults:\n  partition: 5%\n", f":2: 'partition' needs {SWITCH}"),
    ("faults:\n  partitions: on\n", "did you mean 'partition'?"),
    ("faults:\n  upgrade: on\n", ":2: the fault 'upgrade' needs 'host: programs'"),
    ("host: kernel\nprograms:\n  node: x\n", ":3: the section 'programs' needs 'host: programs'"),
    ("name: Mine\nsummary: A test\n", ":1: 'name' needs a name"),
    (HEAD + "name: yours\n", ":3: 'name' is given twice, first in line 1"),
    (HEAD + "faults:\n  kill: on\nfaults:\n  kill: on\n", ":5: 'faults' is given twice"),
    (HEAD + "faults:\n  kill: on\n  kill: off\n", ":5: 'kill' is given twice, first in line 4"),
    (HEAD + "nodes:\u00a03\n", "line 3 has a no-break space"),
    ("name: &a [*a]\n", ":1: the alias *a is inside its own anchor"),
    ("name: &a mine\n<<: *a\n", ":2: '<<' needs a section"),
    ("x-a: " + "[" * 9999, ":1: lists, sections and merges reach the limit of 16 levels"),
    ("x-a: [" + "a," * 10000, ":1: the file, with its aliases expanded, reaches the limit of 10000"),
    ("{x-0: &0 {}, " + "".join(f"x-{n + 1}: &{n + 1} {{<<: [{f'*{n},' * 99}]}}, " for n in range(6)) + "<<: *6}",
     ":1: the file, with its aliases expanded, reaches the limit of 10000"),
    (HEAD + "programs: {functions: []}\n", ":3: 'functions' needs a list of one or more texts"),
    (HEAD + "programs: {excused-exits: [a: b]}\n", ":3: 'excused-exits' needs a list of one or more texts"),
    (HEAD + "programs: {node: [a, b]}\n", ":3: lists are not used here: 'node' needs one value"),
    ("name: *a\n", ":1: no anchor &a comes before this alias"),
    ("name: !!str mine\n", ":1: tags"),
    ("seeds: [1, 2]\n", ":1: 'seeds' needs one value"),
    ("operations: []\n", ":1: 'operations' needs one value, or a list of some"),
    ("operations: [1, 0]\n", ":1: 'operations' needs"),
    (f"operations: {[1] * 17}\n", ":1: 'operations' lists at most 16 numbers"),
    (HEAD + "faults: [kill]\n", ":3: lists are not used here: 'faults' needs lines"),
    (HEAD + "steps:\n  - at 3s: stop n2\n", ":4: a list's item is a text without ': '"),
    (HEAD + "steps:\n  - [at 3s stop n2]\n", ":4: lists are not used here"),
    (HEAD + "steps: at 3s stop n2\n", ":3: 'steps' needs a section"),
    (HEAD + "steps:\n  - stop n2\n", ":4: a step begins with its time"),
    (HEAD + "steps:\n  - at 11m stop n2\n", ":4: a step begins with its time"),
    (HEAD + "steps:\n  - at 3s\n", ":4: a step needs stop, power off, start"),
    (HEAD + "consensus:\n  successors: 50%\n", "'successors' needs 'voters'"),
    (HEAD + "consensus:\n  voters: 3\n  successors: 0%\n", "from 0.0001% to 100%"),
    (HEAD + "transport: noise\nconsensus:\n  voters: 3\n  successors: 50%\n",
     "cannot be combined with 'transport'"),
    (HEAD + "nodes: 3\nconsensus:\n  voters: 3\n  successors: 50%\n", "more 'nodes' than 'voters'"),
    (HEAD + "steps:\n  - at 3s stpo n2\n", "slow disk, erase log or step clock, not 'stpo'"),
    (HEAD + "steps:\n  - at 3s stop\n", ":4: a step needs a node of the scenario"),
    (HEAD + "nodes: 3\nsteps:\n  - at 3s stop n4\n", "leader, follower or all, not 'n4'"),
    (HEAD + "steps:\n  - at 3s stop n4\nnodes: 3\n", "leader, follower or all, not 'n4'"),
    (HEAD + "nodes: 12\nsteps:\n  - at 3s stop n13\n", "leader, follower or all, not 'n13'"),
    (HEAD + "slow-links:\n  n1-n16: 1ms\n", "'n1-n16' is not a link"),
    (HEAD + "steps:\n  - at 3s stop clients\n", "leader, follower or all, not 'clients'"),
    (HEAD + "steps:\n  - at 3s stop n2 until 2s\n", "a step ends after it begins"),
    (HEAD + "steps:\n  - at 3s stop n2 for ever\n", "need a time up to 10m, as '2s' or '500ms', not"),
    (HEAD + "steps:\n  - at 3s restart n2 for 2s\n", "take no 'for' or 'until'"),
    (HEAD + "steps:\n  - at 3s pause n2\n", "'pause' needs an end"),
    (HEAD + "steps:\n  - at 3s cut n2\n", "'cut' needs the other side: 'cut n1 from n3'"),
    (HEAD + "steps:\n  - at 3s step clock of n2\n", "'step clock' needs an amount"),
    (HEAD + "steps:\n" + 65 * "  - at 3s stop n2\n", ":68: a scenario has at most 64 steps"),
    ("- name\n", ":1: lists"),
    ("mine\n", ":1: a scenario is lines of 'key: value'"),
    ("%YAML 1.1\n---\nname: mine\n", "directives"),
    (HEAD + "---\nname: yours\n", "one scenario"),
    ("summary: one: two\n", ":1: this is not YAML"),
    ("name: \"mi\\nne\"\n", ":1: a value is one line"),
    ("name: " + 200 * "x" + "\n", ":1: a value has at most"),
    (HEAD + "scheduel:\n  window: 1s\n", ":3: unknown key 'scheduel'; did you mean 'schedule'?"),
    (HEAD + "schedule:\n  windwo: 1s\n",
     ":4: unknown key 'windwo' in 'schedule'; did you mean 'window'?"),
    (HEAD + "faults:\n  message-lots: 5%\n", "did you mean 'message-lost'?"),
    (HEAD + "require:\n  snapshot-instaled: 1\n", "did you mean 'snapshot-installed'?"),
    (HEAD + "zzzzzzzzzz: 1\n", ":3: unknown key 'zzzzzzzzzz'; docs/scenarios.md"),
    (HEAD + "faults: on\n", ":3: 'faults' needs a section"),
    (HEAD + "nodes:\n  a: 1\n", ":3: 'nodes' needs one value"),
    (HEAD + "faults:\n  kill:\n    on: 1\n", "sections hold settings"),
    (HEAD + "nodes: 16\n", ":3: 'nodes' needs a whole number from 1 to 15, not '16'"),
    (HEAD + "nodes: 3.5\n", "from 1 to 15"),
    (HEAD + "nodes:\n", "from 1 to 15"),
    (HEAD + "nodes: []\n", ":3: 'nodes' needs one value, or a list of some"),
    (HEAD + "nodes: [3, 16]\n", ":3: 'nodes' needs a whole number from 1 to 15, not '16'"),
    (HEAD + "crash-cycles: [3, 10]\n", ":3: 'crash-cycles' needs one value, not a section or a list"),
    (HEAD + "operations: 0\n", "from 1 to 100000"),
    (HEAD + "mix: some\n", ":3: 'mix' needs swarm, none, all or disk, not 'some'"),
    (HEAD + "unbounded: 1\n", f":3: 'unbounded' needs {SWITCH}, not '1'"),
    (HEAD + "faults:\n  message-lost: many\n",
     f":4: 'message-lost' needs {SWITCH}, or a percentage from 0% to 100%, not 'many'"),
    (HEAD + "faults:\n  message-lost: 5\n", "percentage"),
    (HEAD + "faults:\n  message-lost: 101%\n", "percentage"),
    (HEAD + "faults:\n  message-lost: -1%\n", "percentage"),
    (HEAD + "faults:\n  message-lost: 0.00001%\n", "percentage"),
    (HEAD + "faults:\n  kill: 5%\n", f":4: 'kill' needs {SWITCH}, not '5%'"),
    (HEAD + "faults:\n  clock-drift: 51%\n", "0% to 50%"),
    (HEAD + "schedule:\n  window: 5\n", ":4: 'window' needs a time (ns, us, ms, s, m, h)"),
    (HEAD + "schedule:\n  window: 5m\n", "10ms to 1m"),
    (HEAD + "schedule:\n  window: 99999999999999999999s\n", "10ms to 1m"),
    (HEAD + "schedule:\n  from: 2s\n  to: 1s\n", "'from' has to come before 'to'"),
    (HEAD + "schedule:\n  crash-target: nobody\n", "any, leader, follower, same or turn"),
    (HEAD + "schedule:\n  disk-target: nobody\n", "any, leader, follower, same or turn"),
    (HEAD + "consensus:\n  pre-vote: maybe\n", f":4: 'pre-vote' needs {SWITCH}, not 'maybe'"),
    (HEAD + "schedule:\n  rot-target: disk\n", "any, entry, marker, vote or snapshot"),
    (HEAD + "crash-cycles: 3\nschedule:\n  crash-target: turn\n", "cannot be combined with 'crash-target'"),
    (HEAD + "storage:\n  segment-bytes: 1KiB\n", "a size (B, KiB, MiB, GiB) from 2KiB to 128KiB"),
    (HEAD + "require:\n  kill: 0\n", "from 1 to"),
    (HEAD + "require:\n  kill: 5..3\n", "or a range such as 3..10"),
    (HEAD + "require:\n  kill: 5 in 3\n", "'5 in 20 seeds', not '5 in 3'"),
    (HEAD + "require:\n  kill: 5 in 0 seeds\n", "'5 in 20 seeds', not '5 in 0 seeds'"),
    (HEAD + "require:\n  answered-within: 5\n", ":4: 'answered-within' needs a time"),
    (HEAD + "consensus:\n  heartbeat: 50ms\n", "three heartbeats"),
    (HEAD + "slow-links:\n  n0: 50ms\n", ":4: 'n0' is not a link"),
    (HEAD + "slow-links:\n  n2-n2: 50ms\n", "is not a link"),
    (HEAD + "lossy-links:\n  n2: 50ms\n", "percentage"),
    (HEAD + "faults:\n  kill: off\nrequire:\n  kill: 1\n", "'kill' is off and required"),
    (HEAD + "oracles:\n  liveness: maybe\n", f":4: 'liveness' needs {SWITCH}, not 'maybe'"),
    (HEAD + "oracles:\n  linearisable: off\n", "did you mean 'linearizable'?"),
    (HEAD + "oracles:\n  durable-ack: off\n", ":4: 'durable-ack' needs on: other checks depend"),
    (HEAD + "oracles:\n  durable-ack: False\n", ":4: 'durable-ack' needs on: other checks depend"),
    (HEAD + "faults:\n  kill: no\nrequire:\n  kill: 1\n", "'kill' is off and required"),
    (HEAD + "ceilings:\n  excused: 2\n", "percentage"),
    (70000 * "#", "at most 65536 bytes"),
]
sim = functools.partial(execute, PROGRAM)


def run_json(*words):
    done = sim(*words, "--json")
    assert done.stderr == "", done.stderr
    *_, last = done.stdout.splitlines()
    return json.loads(last)


class BuiltIn(unittest.TestCase):
    def test_every_file_is_listed_with_its_summary(self):
        done = sim("--list-scenarios")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        names = [line.split()[0] for line in done.stdout.splitlines()]
        self.assertEqual(names, sorted(path.stem for path in (ROOT / "scenarios").glob("*.yaml")))
        self.assertEqual(len({len(re.match(r"\S+ +", line)[0])
                              for line in done.stdout.splitlines()}), 1, "summaries are aligned")
        rows = [json.loads(line) for line in sim("--list-scenarios", "--json").stdout.splitlines()]
        self.assertEqual([row["scenario"] for row in rows], names)
        for row in rows:
            text = (ROOT / "scenarios" / f"{row['scenario']}.yaml").read_text()
            self.assertIn(f"\nname: {row['scenario']}\n", text)
            self.assertIn(f"\nsummary: {row['summary']}\n", text)
            self.assertTrue(text.startswith("# "), "says why")
            self.assertEqual(row["seeds"], 50)
            operations = re.search(r"^operations: \[?([\d, ]+)", text, re.M)
            self.assertEqual(row["ops"], max(map(int, operations[1].split(","))) if operations else 1000)

    def test_every_one_runs_reaches_its_events_and_names_itself(self):
        for row in map(json.loads, sim("--list-scenarios", "--json").stdout.splitlines()):
            with self.subTest(row["scenario"]):
                for seed in range(1, 6):
                    run = run_json("--scenario", row["scenario"], "--seed", seed, "--ops", min(row["ops"], 1000))
                    self.assertEqual((run["verdict"], run["scenario"]), ("ok", row["scenario"]), run["why"])
                    if run["checks"]["exercised"]["judged"]:
                        break
                else:
                    self.fail("no seed reaches what it requires")
                several = {"changes": (3, 5, 7), "even-clusters": (2, 4, 6), "noops-fill-the-log": (1, 2, 3),
                           "shipments": (2, 3, 5), "short-servers": (3, 5), "short-swarm": (3, 5),
                           "any-size": (1, 2, 3, 4, 6, 7)}
                self.assertIn(run["nodes"], several.get(row["scenario"], (row["nodes"],)))

    def test_a_name_and_its_file_are_the_same_run(self):
        path = ROOT / "scenarios" / "crash-leader.yaml"
        runs = [run_json("--scenario", word, "--seed", 3) for word in ("crash-leader", path)]
        self.assertEqual(runs[0]["hash"], runs[1]["hash"])
        self.assertIn(f"--scenario {path}", runs[1]["replay"])

    def test_a_file_is_read_as_editors_save_it(self):
        text = (ROOT / "scenarios" / "crash-leader.yaml").read_text()
        plain = run_json("--scenario", "crash-leader", "--seed", 3)["hash"]
        for encoding in ("utf-8-sig", "utf-16"):
            with self.subTest(encoding), tempfile.TemporaryDirectory() as folder:
                path = pathlib.Path(folder) / "mine.yaml"
                path.write_bytes(text.replace("\n", "\r\n").encode(encoding))
                self.assertEqual(run_json("--scenario", path, "--seed", 3)["hash"], plain)

    def test_every_spelling_of_a_switch_gives_the_same_run(self):
        text = (HEAD + "nodes: 3\noperations: 40\nmix: none\nunbounded: {off}\n"
                "faults:\n  kill: {on}\n  message-lost: {on}\n  pause: {off}\n"
                "consensus:\n  pre-vote: {off}\n  check-quorum: {on}\n"
                "oracles:\n  liveness: {off}\n  durable-ack: {on}\n")
        hashes = set()
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder) / "mine.yaml"
            for on, off in (("on", "off"), ("true", "false"), ("Yes", "No"), ("TRUE", "OFF")):
                path.write_text(text.format(on=on, off=off))
                run = run_json("--scenario", path, "--seed", 1)
                self.assertGreater(run["faults"]["kill"], 0, on)
                self.assertEqual(run["faults"]["pause"], 0, off)
                hashes.add(run["hash"])
        self.assertEqual(len(hashes), 1)

    def test_reference_and_swarm_are_the_mixes(self):
        for name, mix, host in (("reference", "all", "kernel"), ("swarm", "swarm", "kernel"), ("servers", "swarm", "server")):
            self.assertEqual(run_json("--scenario", name, "--seed", 4)["hash"],
                             run_json("--faults", mix, "--seed", 4, "--host", host)["hash"])

    def test_results_are_forgotten_in_most_runs(self):
        """Not in each: where answers come late only, a client's last result is still there."""
        told = [run_json("--scenario", "long-results", "--seed", str(seed))["marks"]["stale-command"]
                for seed in range(1, 6)]
        self.assertGreaterEqual(sum(count > 0 for count in told), 4, told)

    def test_rolling_restart_restarts_nobody_while_another_is_down(self):
        done = sim("--scenario", "rolling-restart", "--seed", 1, "--trace", "-")
        kills = [line.split()[2] for line in done.stdout.splitlines() if " fault    kill" in line]
        self.assertEqual(kills[:10], 2 * ["n1", "n2", "n3", "n4", "n5"])

    def test_nodes_ask_each_other(self):
        text = (ROOT / "scenarios" / "node-requests.yaml").read_text()
        for transport in ("none", "noise"):
            with self.subTest(transport), tempfile.TemporaryDirectory() as folder:
                path = pathlib.Path(folder) / "mine.yaml"
                path.write_text(f"{text}transport: {transport}\n")
                trace = sim("--scenario", path, "--seed", 1, "--trace", "-").stdout

                def requests(what, how=""):
                    return re.findall(rf" {what} +n\d request=(\d+) .*{how}$", trace, re.M)
                asked, ended, ran = requests("asks"), requests("ended"), requests("runs")
                self.assertGreater(len(asked), 500)
                self.assertEqual(len(ended), len(set(ended)), "each ends once")
                self.assertLessEqual(set(ended), set(asked))
                self.assertEqual(len(ran), len(set(ran)), "a handler runs once")
                self.assertGreater(len(requests("ended", "answered")), len(asked) / 4)
                self.assertTrue(requests("tells"))
                self.assertTrue(requests("ended", "no answer came in time"))


class Flags(unittest.TestCase):
    def test_flags_go_over_the_scenario_in_any_order(self):
        scenario = ["--scenario", "partition-leader"]
        flags = ["--nodes", 3, "--ops", 200, "--seed", 5]
        before, after = run_json(*flags, *scenario), run_json(*scenario, *flags)
        self.assertEqual((before["nodes"], before["ops"], before["seed"]), (3, 200, 5))
        self.assertEqual(before["hash"], after["hash"])

    def test_the_replay_line_replays(self):
        run = run_json("--crash-cycles", 2, "--scenario", "partition-one-way", "--seed", 2,
                       "--ops", 100, "--faults", "disk", "--io-errors", 3)
        done = execute("sh", "-c", run["replay"] + " --json")
        self.assertEqual(json.loads(done.stdout)["hash"], run["hash"])

    def test_without_seeds_the_count_is_the_scenarios_or_the_environments(self):
        words = ["--scenario", "basic-3", "--ops", 10, "--json", "--keep-going"]
        self.assertEqual(json.loads(sim(*words).stdout.splitlines()[-1])["runs"], 50)
        for count, runs in (("3", 3), ("", 50)):
            done = sim(*words, env={**os.environ, "OCTO_SCENARIO_SEEDS": count})
            self.assertEqual(json.loads(done.stdout.splitlines()[-1])["runs"], runs)
        done = sim(*words, "--seeds", "7..8", env={**os.environ, "OCTO_SCENARIO_SEEDS": "9"})
        self.assertEqual(json.loads(done.stdout.splitlines()[-1])["runs"], 2)
        for count in ("many", "0", "-1", "3x", "99999999999999999999"):
            done = sim(*words, env={**os.environ, "OCTO_SCENARIO_SEEDS": count})
            self.assertEqual(done.returncode, 2)
            self.assertIn("OCTO_SCENARIO_SEEDS needs a whole number", done.stderr)

    def test_bad_names(self):
        for word, mention in (("partitin", "did you mean 'partition'?"), ("zzzzzzzzz", "no scenario"),
                              ("", "no scenario"), ("./none.yaml", "No such file"),
                              ("/", "Is a directory"), ("a\nb", "no scenario 'a?b'")):
            with self.subTest(word):
                done = sim("--scenario", word)
                self.assertEqual((done.returncode, done.stdout), (2, ""))
                self.assertRegex(done.stderr, r"\Aocto-sim: [^\n]+\n\Z")
                self.assertIn(mention, done.stderr)

    def test_one_run_is_for_one_seed(self):
        done = sim("--scenario", "basic-3", "--trace", "-")
        self.assertEqual(done.returncode, 2)
        self.assertIn("give --seed", done.stderr)

    def test_determinism(self):
        run = run_json("--scenario", "bandwidth", "--seed", 3, "--ops", 200, "--check-determinism")
        self.assertTrue(run["deterministic"])


class Files(FolderCase):
    def setUp(self):
        self.path = self.home / "mine.yaml"

    def run_file(self, text, *words):
        self.path.write_text(HEAD + text)
        return run_json("--scenario", self.path, "--seed", 1, "--ops", 300, *words)

    def test_what_is_refused(self):
        for text, mention in REFUSED:
            with self.subTest(text[:60]):
                self.path.write_text(text)
                done = sim("--scenario", self.path, "--seed", 1)
                self.assertEqual((done.returncode, done.stdout), (2, ""), done.stdout)
                self.assertRegex(done.stderr, r"\Aocto-sim: [^\n]*mine\.yaml[^\n]+\n\Z")
                self.assertIn(mention, done.stderr)

    def struck(self, text, *words):
        """What befell which node when, in milliseconds."""
        self.path.write_text(HEAD + "mix: none\nnodes: 3\n" + text)
        done = sim("--scenario", self.path, "--seed", 1, "--ops", 300, "--trace", "-", *words)
        self.assertEqual(done.returncode, 0, done.stdout[-600:])
        lines = [line.split() for line in done.stdout.splitlines() if " fault    " in line]
        return [(float(line[1]) / 1e6, line[2], line[6]) for line in lines
                if line[6] != "disk-no-space"]

    def test_steps_come_at_their_times_in_their_order(self):
        self.assertEqual(self.struck("""steps:
  - at 1s stop n2, restart n3
  - at 2s start n2, cut n1 from the others until 3s
  - at 3s fill the disk of n1 and n2 for 1s
  - at 4s step the clock of n3 by -5s
"""), [(1, "n2", "kill"), (1, "n3", "kill"), (2, "n1", "partition-symmetric"),
       (3, "n1", "disk-full"), (3, "n2", "disk-full"), (4, "n3", "clock-offset")])

    def test_steps_find_the_leader_when_the_time_has_come(self):
        leaders = set()
        for seed in range(1, 9):
            self.path.write_text(HEAD + "mix: none\nsteps:\n  - at 2s stop the leader\n")
            trace = sim("--scenario", self.path, "--seed", seed, "--ops", 200, "--trace", "-").stdout
            (kill,) = [line.split() for line in trace.splitlines() if " fault    kill" in line]
            self.assertEqual(kill[3], "L")
            leaders.add(kill[2])
        self.assertGreater(len(leaders), 1)

    def test_a_stopped_node_is_down_until_it_is_started(self):
        self.path.write_text(HEAD + "mix: none\nfaults:\n  kill: on\nschedule:\n  window: 100ms\n"
                             "  down: 10ms\nsteps:\n  - at 1s stop n2 until 5s\n")
        trace = sim("--scenario", self.path, "--seed", 1, "--ops", 300, "--trace", "-").stdout
        lived = [float(line.split()[1]) / 1e6 for line in trace.splitlines()
                 if re.match(r" *\d+ +[\d.]+ n2 ", line)]
        self.assertEqual([time for time in lived if 1 < time < 5], [])
        self.assertTrue(any(5 <= time < 5.1 for time in lived))

    def test_steps_are_recorded_and_a_plan_can_leave_one_out(self):
        self.path.write_text(HEAD + "mix: none\nsteps:\n  - at 1s kill n1 for 1s\n  - at 2s restart n2\n")
        plan = self.home / "run.plan"
        run = run_json("--scenario", self.path, "--seed", 1, "--ops", 200, "--record", plan)
        self.assertEqual(run_json("--replay", plan)["hash"], run["hash"])
        text = plan.read_text()
        self.assertEqual(text.count("\nstep of="), 2)
        plan.write_text(re.sub(r"\nstep of=2 .*", "", text))
        without = sim("--replay", plan, "--json")
        self.assertIn("never matched", without.stderr)  # what came of the restart
        self.assertEqual(json.loads(without.stdout)["faults"]["kill"], 1)

    def test_nodes_10_to_15_are_named_in_steps_links_and_plans(self):
        # The bits of these nodes must not be taken for `leader`, `follower`, `others` or `all`.
        text = ("mix: none\nnodes: 15\nfaults:\n  partition-symmetric: on\nslow-links:\n  n10-n15: 20ms\n"
                "steps:\n  - at 500ms stop n10, n11, n12, n13 and n15 for 200ms\n")
        self.path.write_text(HEAD + text)
        plan, trace = (self.home / name for name in ("run.plan", "run.trace"))
        for host in ("kernel", "server"):
            with self.subTest(host):
                run = run_json("--scenario", self.path, "--host", host, "--seed", 1, "--ops", 20,
                               "--record", plan, "--trace", trace)
                self.assertEqual(run["verdict"], "ok", run["why"])
                self.assertEqual(re.findall(r" (n\d+) .* fault    kill", trace.read_text()),
                                 ["n10", "n11", "n12", "n13", "n15"])
                cut = re.search(r"^partition .* cut=(\S+)", plan.read_text(), re.M)[1]
                self.assertCountEqual(re.findall(r"n\d+", cut), [f"n{node}" for node in range(1, 16)])
                self.assertEqual(run_json("--replay", plan)["hash"], run["hash"])

    def test_a_step_that_finds_nobody_is_vacuous(self):
        run = self.run_file("mix: none\nsteps:\n  - at 1s stop n5\n", "--nodes", 3)
        self.assertEqual((run["verdict"], run["property"]), ("broken", "non-vacuous"))
        self.assertIn("the step at 1000 ms found no target", run["why"])

    def test_sums_are_judged_over_enough_seeds(self):
        for wants, seeds, unmet in (
                ("kill: 1 in 4 seeds", 4, "requires kill 1 times in 4 seeds; there were 0 in 4"),
                ("kill: 1 in 4 seeds", 3, None),
                ("election-won: ..1 in 2 seeds", 4, "allows election-won 1 times in 2 seeds; there were 5"),
                ("election-won: 4..2000 in 4 seeds", 4, None)):
            with self.subTest(wants, seeds=seeds):
                self.path.write_text(HEAD + f"mix: none\nrequire:\n  {wants}\n")
                words = ["--scenario", self.path, "--ops", 50, "--seeds", f"1..{seeds}"]
                done = sim(*words, "-q")
                self.assertEqual(done.returncode, 0 if unmet is None else 1)
                self.assertIn(unmet or "", done.stdout)
                self.assertEqual(done.stdout == "", unmet is None)
                said = json.loads(sim(*words, "--json").stdout.splitlines()[-1])["unmet"]
                self.assertEqual(said is None, unmet is None)
                self.assertEqual(sim(*words[:-2], "--seed", 1).returncode, 0)

    def test_operations_are_answered_within_a_time(self):
        steps = "mix: none\nnodes: 3\nsteps:\n  - at 1s stop n1 and n2 until 4s\n"
        for within, verdict in (("2s", "broken"), ("1m", "ok")):
            run = self.run_file(steps + f"require:\n  answered-within: {within}\n")
            self.assertEqual(run["verdict"], verdict, run["why"])
        run = self.run_file(steps + "require:\n  answered-within: 2s\n")
        self.assertRegex(run["why"], r"needs operations answered within 2000 ms, and one took \d+ ms")

    def test_what_did_not_happen_is_vacuous(self):
        run = self.run_file("mix: none\nrequire:\n  snapshot-installed: 1000\n")
        self.assertEqual((run["verdict"], run["property"]), ("broken", "non-vacuous"))
        self.assertIn("snapshot-installed", run["why"])
        run = self.run_file("mix: none\nrequire:\n  kill: 1\n")
        self.assertIn("kill", run["why"])
        run = self.run_file("mix: none\nfaults:\n  disk-swap: on\n", "--nodes", 3)
        self.assertEqual(run["property"], "non-vacuous")
        self.assertIn("disk-swap", run["why"])

    def test_only_a_search_has_to_reach_what_a_built_in_scenario_requires(self):
        words = ["--scenario", "stress-calm", "--ops", 5]  # too few operations for a snapshot
        done = sim(*words, "--seed", 1)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stdout, "note +this run had too little of '(snapshot-saved|segment-recycled)'")
        done = sim(*words, "--seeds", "1..10")
        self.assertEqual(done.returncode, 1)
        self.assertIn("non-vacuous: 10 of 10 runs", done.stdout)
        self.assertRegex(done.stdout, r"first seed 1 \(of '(snapshot-saved|segment-recycled)'\)")
        done = sim(*words, "--seeds", "3..4")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("2 of 2 runs exercised too little, first seed 3", done.stdout)
        run = run_json("--scenario", ROOT / "scenarios/stress-calm.yaml", "--ops", 5, "--seed", 1)
        self.assertEqual(run["property"], "non-vacuous")

    def test_messages_outside_the_faults_are_no_chance_of_a_loss(self):
        run = self.run_file("mix: none\nfaults:\n  message-lost: 5%\nschedule:\n  from: 1ms\n  to: 2ms\n")
        self.assertGreater(run["deliveries"], 800)  # At that rate, 40 of them would be lost.
        self.assertEqual(run["verdict"], "ok", run["why"])

    def test_what_can_do_nothing_is_vacuous(self):
        for key in ("schedule:\n  crash-rate: 80%\n", "schedule:\n  crash-target: leader\n",
                    "schedule:\n  disk-target: leader\n", "schedule:\n  partition-target: same\n",
                    "schedule:\n  cut: 2s\n", "disk:\n  stall: 5s\n", "clock:\n  offset: 100s\n"):
            run = self.run_file("mix: none\n" + key)
            self.assertEqual(run["property"], "non-vacuous")
            self.assertIn(key.split("\n")[1].split(":")[0].strip(), run["why"])
        self.assertEqual(self.run_file("mix: none\nfaults:\n  kill: on\n"
                                       "schedule:\n  crash-rate: 80%\n")["verdict"], "ok")

    def test_no_more_than_the_scenario_allows(self):
        text = "mix: none\nfaults:\n  kill: on\nrequire:\n  kill: 1..{}\n  snapshot-failed: ..0\n"
        self.assertEqual(self.run_file(text.format(1000))["verdict"], "ok")
        run = self.run_file(text.format(1))
        self.assertEqual(run["property"], "non-vacuous")
        self.assertIn("allows kill 1 times", run["why"])

    def test_two_continents(self):
        text = "nodes: 3\nmix: none\nnetwork:\n  latency: 100ms\n  jitter: 10ms\n" \
               "clients:\n  timeout: 3s\n  give-up: 20s\n  duration: 20s\n"
        run = self.run_file(text)
        self.assertEqual(run["property"], "liveness")
        self.assertIn("messages take too long", run["why"])
        run = self.run_file(text + "consensus:\n  election-timeout: 1500ms\n")
        self.assertEqual((run["verdict"], run["unknown"]), ("ok", 0))
        self.assertLess(run["elections"], 4)

    def test_small_messages_let_through_what_clients_ask(self):
        """With one entry a message, and 80 ms there and back, sessions expired before their turn."""
        self.path.write_text(HEAD + "nodes: 3\noperations: 2000\nmix: none\nnetwork:\n  latency: 40ms\n"
                             "clients:\n  count: 64\n  timeout: 10ms\n  duration: 1s\n")
        run = run_json("--scenario", self.path, "--seed", 719129)
        self.assertEqual(run["verdict"], "ok", run["why"])
        self.assertGreater(run["acked"], 1900)

    def test_links_are_slow_and_lossy(self):
        text = "nodes: 3\nmix: none\nfaults:\n  message-lost: off\nconsensus:\n  election-timeout: 2s\n"
        self.assertEqual(self.run_file(text)["faults"]["message-lost"], 0)
        run = self.run_file(text + "lossy-links:\n  n1-n3: 30%\n")
        self.assertGreater(run["faults"]["message-lost"], 0)
        self.path.write_text(HEAD + text + "lossy-links:\n  n1-n3: 30%\nslow-links:\n  n2: 300ms\n")
        done = sim("--scenario", self.path, "--seed", 1, "--trace", "-")
        self.assertEqual(done.returncode, 0, done.stderr)
        lost = {line.split(" fault    message-lost ")[1].split()[0] for line in
                done.stdout.splitlines() if " fault    message-lost " in line}
        self.assertTrue(lost)

    def test_a_vacuous_run_is_deterministic_and_its_recording_holds(self):
        text = "mix: none\nrequire:\n  snapshot-installed: 1000\n"
        run = self.run_file(text, "--check-determinism")
        self.assertEqual((run["property"], run["deterministic"]), ("non-vacuous", True))
        plan = self.path.parent / "vacuous.plan"
        self.run_file(text, "--record", plan)
        self.assertNotIn("expect", plan.read_text())
        self.assertEqual(run_json("--replay", plan)["verdict"], "ok")

    def test_crash_cycles_are_awaited_through_long_windows(self):
        run = self.run_file("crash-cycles: 20\nmix: none\nschedule:\n  window: 60s\n",
                            "--nodes", 3, "--host", "server")
        self.assertEqual((run["verdict"], run["crashes"]), ("ok", 3 * 20))

    def test_crash_cycles_that_cannot_end_are_vacuous(self):
        run = self.run_file("crash-cycles: 3\nmix: none\nschedule:\n  to: 2s\n")
        self.assertEqual(run["property"], "non-vacuous")
        self.assertIn("before every node had crashed 3 times", run["why"])

    def test_nobody_is_late_while_it_is_paused(self):
        self.path.write_text(HEAD + "nodes: 3\noperations: 20\nmix: none\nfaults:\n  pause: on\n"
                             "schedule:\n  pause: 60s\n")
        done = sim("--scenario", self.path, "--seeds", "1..100", "-q")
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))

    def test_counts_are_reached_by_force(self):
        run = self.run_file("mix: none\nfaults:\n  pause: on\n  kill: on\nschedule:\n"
                            "  window: 100ms\n  crash-rate: 0%\nrequire:\n  pause: 9\n  kill: 9\n")
        self.assertEqual(run["verdict"], "ok", run["why"])
        self.assertGreaterEqual(run["faults"]["kill"], 9)
        self.assertGreaterEqual(run["faults"]["pause"], 9)

    def test_on_off_and_rates(self):
        run = self.run_file("mix: all\nfaults:\n  kill: off\n  message-lost: 0%\n")
        self.assertEqual((run["faults"]["kill"], run["faults"]["message-lost"]), (0, 0))
        self.assertGreater(run["faults"]["power-loss"], 0)
        few = self.run_file("mix: none\nfaults:\n  message-lost: 1%\n")["faults"]["message-lost"]
        many = self.run_file("mix: none\nfaults:\n  message-lost: 20%\n")["faults"]["message-lost"]
        self.assertGreater(many, 5 * few)

    def test_faults_strike_between_from_and_to_only(self):
        self.path.write_text(HEAD + "mix: none\nfaults:\n  message-lost: 20%\n  kill: on\n"
                             "  disk-write-error: 10%\n  pause: on\n"
                             "schedule:\n  from: 1s\n  to: 2500ms\n  window: 100ms\n"
                             "clients:\n  duration: 4s\n")
        done = sim("--scenario", self.path, "--seed", 1, "--trace", "-")
        self.assertEqual(done.returncode, 0, done.stderr)
        times = [float(line.split()[1]) for line in done.stdout.splitlines()
                 if " fault " in line]
        self.assertGreater(len(times), 20)
        self.assertGreaterEqual(min(times), 1e6)
        self.assertLess(max(times), 2.5e6)

    def test_one_window_from_from_to_to_strikes_in_every_run(self):
        self.path.write_text(HEAD + "mix: none\nfaults:\n  kill: on\n  partition-leader: on\n"
                             "schedule:\n  from: 2s\n  to: 3s\n  window: 1s\n"
                             "clients:\n  duration: 4s\n")
        done = sim("--scenario", self.path, "--seeds", "1..12", "--keep-going", "-q")
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))

    def test_a_disk_stays_full_beyond_the_time_when_faults_end(self):
        self.path.write_text(HEAD + "nodes: 3\noperations: 3000\nmix: none\n"
                             "faults:\n  disk-full: on\n"
                             "schedule:\n  from: 2s\n  to: 3s\n  window: 1s\n  damage: 60s\n"
                             "storage:\n  segment-bytes: 16KiB\n"
                             "clients:\n  burst: 0\n  duration: 20s\n")
        times = []
        for seed in range(1, 6):
            done = sim("--scenario", self.path, "--seed", seed, "--trace", "-")
            self.assertEqual(done.returncode, 0, done.stderr)
            times += [float(line.split()[1]) for line in done.stdout.splitlines()
                      if " fault    disk-no-space" in line]
        self.assertGreater(max(times), 6e6)

    def test_crashes_strike_whom_the_scenario_says(self):
        for target in ("same", "leader", "follower"):
            self.path.write_text(HEAD + "mix: none\nfaults:\n  kill: on\nschedule:\n"
                                 f"  window: 500ms\n  crash-rate: 100%\n  crash-target: {target}\n")
            lines = sim("--scenario", self.path, "--seed", 1, "--trace", "-").stdout.splitlines()
            kills = [line for line in lines if " fault    kill" in line]
            self.assertGreater(len(kills), 3)
            if target == "same":
                self.assertEqual(len({line.split()[2] for line in kills}), 1)
            else:
                leads = [line.split()[3][0] == "L" for line in kills]
                self.assertEqual(set(leads), {target == "leader"}, kills)

    def test_disks_and_partitions_strike_whom_the_scenario_says(self):
        for target in ("same", "leader", "follower"):
            self.path.write_text(HEAD + "mix: none\nfaults:\n  disk-slow: on\n  disk-write-error: 5%\n"
                                 "  partition-symmetric: on\nschedule:\n  window: 400ms\n"
                                 "  damage-rate: 100%\n  partition-rate: 100%\n"
                                 f"  disk-target: {target}\n  partition-target: {target}\n")
            lines = sim("--scenario", self.path, "--seed", 1, "--trace", "-").stdout.splitlines()
            for fault in ("disk-slow", "disk-write-error"):
                struck = [line.split() for line in lines if f" fault    {fault} " in line]
                self.assertGreater(len(struck), 3, (target, fault))
                if target == "same":
                    self.assertEqual(len({words[2] for words in struck}), 1)
                else:
                    leads = {words[3][0] == "L" for words in struck}
                    self.assertEqual(leads, {target == "leader"}, fault)
            cuts = [line.rsplit(" cut=", 1)[1].split(",")[0].split("|") for line in lines
                    if " fault    partition-symmetric " in line]
            self.assertGreater(len(cuts), 3)
            alone = {side for cut in cuts for side in cut if "+" not in side}
            self.assertTrue(all(min(map(len, cut)) == 2 for cut in cuts), cuts)
            self.assertTrue(target != "same" or len(alone) == 1, cuts)

    def test_seeds_draw_one_of_several_numbers_of_nodes(self):
        self.path.write_text(HEAD + "nodes: [3, 5]\noperations: 50\nmix: none\n")
        done = sim("--scenario", self.path, "--seeds", "1..20", "--json")
        runs = [json.loads(line) for line in done.stdout.splitlines()][:-1]
        self.assertEqual({run["nodes"] for run in runs}, {3, 5})
        for run in runs[:4]: # alone, and as its report says
            for words in ([], ["--nodes", run["nodes"]]):
                again = run_json("--scenario", self.path, "--seed", run["seed"], *words)
                self.assertEqual((again["nodes"], again["hash"]), (run["nodes"], run["hash"]))
        self.assertEqual(run_json("--scenario", self.path, "--nodes", 7)["nodes"], 7)

    def test_seeds_draw_one_of_several_lengths(self):
        self.path.write_text(HEAD + "nodes: 3\noperations: [10, 10, 10, 40]\nmix: none\n")
        done = sim("--scenario", self.path, "--seeds", "1..40", "--json")
        runs = [json.loads(line) for line in done.stdout.splitlines()][:-1]
        lengths = [run["ops"] for run in runs]
        self.assertEqual(set(lengths), {10, 40})
        self.assertGreater(lengths.count(10), 1.5 * lengths.count(40))
        run, plan = runs[lengths.index(10)], self.path.with_suffix(".plan")
        for words in (["--record", plan], ["--ops", 10]):
            self.assertEqual(run_json("--scenario", self.path, "--seed", run["seed"], *words)["hash"], run["hash"])
        self.assertEqual(run_json("--replay", plan)["hash"], run["hash"])
        self.assertEqual(run_json("--scenario", self.path, "--ops", 7)["ops"], 7)

    def test_without_check_quorum_a_leader_that_is_cut_off_stays(self):
        text = "nodes: 3\nmix: none\nsteps:\n  - at 2s cut leader from the others, clients for 2s\n"
        self.assertGreater(self.run_file(text)["marks"]["stepped-down-quorum"], 0)
        run = self.run_file(text + "consensus:\n  check-quorum: off\n")
        self.assertEqual((run["verdict"], run["marks"]["stepped-down-quorum"]), ("ok", 0))

    def test_rot_strikes_what_the_scenario_says(self):
        for target, kinds in (("entry", {"main", "recovery"}), ("vote", {"vote"}),
                              ("snapshot", {"snapshot"})):
            self.path.write_text(HEAD + "mix: none\nfaults:\n  disk-rot-double: on\nschedule:\n"
                                 f"  window: 100ms\n  damage-rate: 100%\n  rot-target: {target}\n"
                                 "storage:\n  snapshot-entries: 20\n")
            lines = sim("--scenario", self.path, "--seed", 1, "--trace", "-").stdout.splitlines()
            rots = [line for line in lines if " disk-rot-double " in line]
            self.assertGreater(len(rots), 2, target)
            found = {KINDS[int(line.rsplit("detail=", 1)[1], 16) >> 56] for line in rots}
            self.assertEqual(found, kinds)

    def test_a_trace_says_what_a_partition_cuts(self):
        nodes = {f"n{i}" for i in range(1, 6)}
        for name in ("symmetric", "one-way", "leader", "minority", "bridge", "flapping", "clients"):
            scenario = {"symmetric": "partition"}.get(name, f"partition-{name}")
            lines = sim("--scenario", scenario, "--seed", 3, "--trace", "-").stdout.splitlines()
            cuts = [line.split()[2:3] + [line.rsplit(" cut=", 1)[1]] for line in lines
                    if f" fault    partition-{name} " in line]
            self.assertGreater(len(cuts), 2, name)
            for who, cut in cuts:
                one, other = (set(side.split("+")) for side in re.split("[|>]", cut.split(",")[0]))
                self.assertFalse(one & other, cut)
                self.assertLessEqual(one | other, nodes | {"clients"}, cut)
                if name in ("symmetric", "minority", "flapping"):
                    self.assertEqual(one | other, nodes, cut)
                    self.assertIn("|", cut)
                elif name == "leader":
                    self.assertTrue(any(who in side and len(side) <= 2 for side in (one, other)), cut)
                elif name == "one-way":
                    self.assertIn(">", cut)
                elif name == "clients":
                    self.assertIn({"clients"}, (one, other), cut)

    def test_liveness_is_judged_unless_the_scenario_says_not(self):
        hopeless = ("mix: none\nnetwork:\n  latency: 1s\nclients:\n  duration: 1s\n  give-up: 1s\n"
                    "oracles:\n  linearizable: off\n")
        judged = self.run_file(hopeless)
        self.assertEqual((judged["verdict"], judged["property"]), ("broken", "liveness"))
        ignored = self.run_file(hopeless + "  liveness: off\n")
        self.assertEqual((ignored["verdict"], ignored["acked"]), ("ok", 0))
        self.assertEqual(ignored["hash"], self.run_file(hopeless, "--strict")["hash"])

    def test_bandwidth_slows_a_link_down(self):
        wide = self.run_file("mix: none\nnetwork:\n  latency: 1ms\n")
        narrow = self.run_file("mix: none\nnetwork:\n  latency: 1ms\n  bandwidth: 20KiB\n")
        self.assertEqual(wide["faults"]["message-delayed"], 0)
        self.assertGreater(narrow["faults"]["message-delayed"], 100)


if __name__ == "__main__":
    unittest.main()
