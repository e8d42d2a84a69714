#!/usr/bin/env python3
"""The runner of bench/real-bugs, on a tiny store whose releases a mock of micromamba installs.

usage: test_real_bugs.py BUILD [unittest arguments]
"""
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import unittest
import unittest.mock

from harness import ROOT, FolderCase, execute, take_paths

BENCH = ROOT / "bench/real-bugs"
sys.path.insert(0, str(BENCH))
import meter  # noqa: E402
from cache import Cache  # noqa: E402
from catalog import Problem, bugs_read  # noqa: E402
from install import with_changes, without_faults  # noqa: E402
from score import Measurement, Settings  # noqa: E402
from symptom import Symptom  # noqa: E402

# Release 1 does not sync its directory, 2 does, and 3 does not start. Release 4 can also leave an empty file.
MICROMAMBA = r"""#!/bin/sh
while [ "$1" != --prefix ]; do shift; done
prefix=$2
shift $(($# - 1))
echo "$1" >>"$(dirname "$0")/installed"
mkdir -p "$prefix"
case $1 in
store==1) echo 'mkdir saved' ;;
store==2) echo 'mkdir saved && sync .' ;;
store==3) echo 'no-such-program' ;;
store==4) echo 'echo text >saved' ;;
*) echo "nothing provides $1" >&2; exit 1 ;;
esac >"$prefix/store"
"""
SCENARIO = """name: save
summary: a file that was saved is still there
host: programs
nodes: 1
mix: none
faults:
  crash-at-io: on
disk:
  file-system: posix
programs:
  node: test -e saved || { . $OCTO_FILES/conda/store && echo saved; }
  check-node: . $OCTO_FILES/check.sh
  disk-errors: off  # The check would take the message of an error for a promise.
  time: 100ms
"""
CHECK = """read -r promise || exit 0
test -e saved || { echo 'looked for it'; echo 'the file is missing'; exit 1; }
test -d saved || test -s saved || { echo 'the file is damaged'; exit 1; }
"""
# A mock of Go serves a module whose test is a script. That of release 1 always fails.
GO = r"""#!/bin/sh
module=$(dirname "$0")/../modules/$4
mkdir -p "$module"
case $4 in
*@1) echo 'printf "%s\\n" "--- FAIL: TestLease (0.01s)" "    lease_test.go:7: expired" FAIL; exit 1' ;;
*) echo 'printf "%s\\n" "=== RUN   TestLease" "--- PASS: TestLease (0.01s)" PASS' ;;
esac >"$module/test.sh"
echo "{\"Dir\": \"$module\"}"
"""
LAST_SEED = 2**64 - 1  # A search from here ends with its seeds, and does not depend on the speed of the host.
SECRET = "what the report says"


class Runner(FolderCase):
    def setUp(self):
        self.write("bin/micromamba", MICROMAMBA).chmod(0o755)
        self.path = {"PATH": f"{self.home}/bin:{os.environ['PATH']}"}
        self.write("bugs/storage/driver/check.sh", CHECK)
        self.write("bugs/storage/shared/scenario.yaml", SCENARIO)
        self.write("bugs/storage/shared/test.toml", 'bugs = ["unsynced", "hidden"]\n')

    def write(self, name, text):
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text(text)
        return self.home / name

    def bugs(self, buggy=1, fixed=2, match='{why = "missing"}', more=""):
        common = f'registry = "conda"\npackage = "store"\nbuggy = "{buggy}"\nreport = "{SECRET}"\nmatch = {match}\n'
        self.write("bugs/storage/bugs.toml", f'[hidden]\n{common}fixed = "{fixed or 2}"\nset-aside = true\n'
                                             f"[unsynced]\n{common}" + f'fixed = "{fixed}"\n' * bool(fixed) + more)

    def score(self, *words, status=0, seed=LAST_SEED):
        done = execute(sys.executable, "-B", BENCH / "run.py", BUILD, "--bugs", self.home / "bugs", "--cache",
                       self.home / "cache", "--first-seed", seed, *words, status=status, variables=self.path)
        self.assertNotIn("Traceback", done.stderr)
        return done.stdout + done.stderr

    def results(self):
        return sorted(path for path in self.home.glob("cache/results/*") if path.is_dir())

    def test_the_failures_of_a_newest_release_are_listed_and_replayed(self):
        self.bugs(more='newest = "4"')
        text = self.score("--newest")
        self.assertNotIn("hidden", text)
        replays = re.findall(r"runs \d+: .*damaged.*\n +octo-sim (.*)", text)
        self.assertEqual(len(replays), 1, text)
        self.assertIn("no such bugs with a finding", self.score("--findings", status=2))
        plan = self.write("bugs/storage/findings/unsynced-empty.plan", "")
        done = execute(f"{BUILD}/tools/octo-sim", *replays[0].split(), "--record", plan,
                       cwd=self.home / "cache/newest/unsynced", status=1)
        self.assertIn("the file is damaged", done.stdout)
        self.assertRegex(self.score("--findings"), "unsynced-empty.plan: .*the file is damaged")
        self.bugs(more='newest = "2"')
        self.assertIn("unsynced-empty.plan: ok", self.score("--findings", status=1))

    def test_a_find_is_verified_kept_and_resumed(self):
        self.bugs(match='{why = "missing", output = "^looked for it", faults = "crash-at-io|power-loss"}')
        text = self.score("--loop", "--at-least", 1)
        self.assertIn("unsynced: found, verified", text)
        self.assertIn("open bugs: found 1 of 1, verified 1", text)
        self.assertNotIn("hidden", text)
        self.assertRegex(text, r"(?s)the sweep of seed.* [1-9]\d* runs, 0 undecided")
        [folder] = self.results()
        self.assertIn("looked for it", (folder / "buggy/find.log").read_text())
        for release, status in ("buggy", 1), ("fixed", 0):
            execute(f"{BUILD}/tools/octo-sim", "--replay", "../minimized.plan", cwd=folder / release, status=status)
        times = {path: path.stat().st_mtime_ns for path in folder.glob("*.json")}
        self.assertEqual(self.score("--loop", "--at-least", 2, status=1), text)
        self.assertEqual({path: path.stat().st_mtime_ns for path in folder.glob("*.json")}, times)
        self.assertEqual((self.home / "bin/installed").read_text(), "store==1\nstore==2\n")

        self.score("--aimed", status=2)
        self.write("bugs/storage/aimed/unsynced.plan", (folder / "minimized.plan").read_text())
        self.assertRegex(self.score("--aimed"), "buggy: the symptom.*\n.*fixed: no symptom")
        self.bugs(buggy=2)
        self.assertIn("buggy: no symptom", self.score("--aimed", status=1))

    def flaky(self, name="TestLease", message="expired", command='command = "sh $OCTO_FILES/source/test.sh"'):
        self.write("bin/go", GO).chmod(0o755)
        self.write("bugs/flaky/lease/test.toml", f'build = "test -w source/test.sh"\n{command}\n')
        self.write("bugs/flaky/bugs.toml", '[lease]\nregistry = "go"\npackage = "lease"\nbuggy = "1"\nfixed = "2"\n'
                                           f'match = {{signature = "^test: {name}$", output = "{message}"}}\n')

    def test_a_flaky_test_has_a_score_of_its_own(self):
        self.bugs()
        self.flaky()
        self.assertRegex(self.score("--at-least", 2),
                         r"(?s)lease: found.*\nopen bugs: found 1 of 1[^\n]*\nflaky tests: found 1 of 1")
        self.assertRegex(self.score("--baselines"), r"as a check: found, .* 1 runs.*\n.*native reruns: found, .* 1 runs")
        self.flaky(name="TestOther")
        self.assertRegex(self.score("--only", "flaky", status=1), "lease: error\n.*does not pass.*TestLease")
        self.flaky(message="another message")
        self.assertEqual(self.score("--baselines", "--seconds", 0.2).count("missed"), 2)
        self.flaky(command="")
        self.assertIn("need a 'command'", self.score("--install", "--only", "flaky", status=1))

    def test_another_defect_is_listed_and_the_search_goes_on(self):
        self.bugs(buggy=4, match='{why = "damaged"}')
        self.assertRegex(self.score(), r"(?s)unsynced: found.*other failure, runs 1: [^\n]*missing.*found 1 of 1")

    def test_a_search_ends_with_its_budget(self):
        self.bugs(match='{why = "damaged"}', more='cause = "checker"')
        text = self.score("--seconds", 0.2, seed=1)
        self.assertIn("unsynced: missed (recorded cause: checker), 0.2 CPU seconds", text)

    def test_a_symptom_of_both_releases_counts_only_if_told_apart(self):
        self.bugs(fixed=1)
        self.assertRegex(self.score(), r"(?s)unsynced: not counted.*has the symptom too.*found 0 of 1")
        find = json.loads((self.results()[0] / "search-buggy.json").read_text())["find"]
        self.bugs(fixed=1, more='told-apart = {0123456789abcdef = "of another find"}')
        self.assertIn("found 0 of 1", self.score())
        self.bugs(fixed=1, more=f'told-apart = {{{find["hash"]} = "another cause"}}')
        self.assertRegex(self.score(), r"(?s)told apart: another cause.*found 1 of 1")

    def test_a_find_counts_by_its_minimized_plan(self):
        self.bugs(fixed=None)
        self.assertIn("needs the string 'fixed', or a table 'minimized'", self.score(status=2))
        rule = 'minimized = {plan = "^expect .*missing", output = "^looked for it", unless = {faults = "pause"}}'
        self.bugs(fixed=None, more=rule)
        self.assertRegex(self.score(), r"(?s)unsynced: found.*find-1.plan, its minimized plan, shows the cause\n")
        [folder] = self.results()
        self.assertRegex((folder / "find-1.plan").read_text(), r"(?m)^rate ")
        self.assertEqual(self.score("--try", "--only", "unsynced").count(": ok"), 2)

        made = (folder / "find-1.plan").stat().st_mtime_ns
        self.bugs(fixed=None, more='minimized = {plan = "^partition "}')
        self.assertRegex(self.score(), r"(?s)does not show the cause.*found 0 of 1")
        self.assertEqual(((folder / "find-1.plan").stat().st_mtime_ns, self.results()), (made, [folder]))

        self.bugs(more=rule)
        self.assertRegex(self.score(), r"(?s)the fixed release lacks the symptom with it.*found 1 of 1")
        self.bugs(fixed=1, more=rule)
        self.assertRegex(self.score(), r"(?s)gives the fixed release the symptom too.*found 0 of 1")

    def test_a_search_goes_on_after_a_find_with_another_cause(self):
        self.write("bugs/storage/driver/check.sh", 'read -r promise || exit 0\necho "the file is missing"; exit 1\n')
        self.write("bugs/storage/shared/scenario.yaml", re.sub(r"(?m)^faults:\n.*\n", "", SCENARIO) + "steps:\n"
                   "  - at 50ms restart n1\n")
        self.bugs(fixed=None, more='minimized = {plan = "^seed 3$"}')
        text = self.score(seed=1)
        self.assertRegex(text, r"(?s)seed 1, .*not show.*seed 2, .*not show.*seed 3, .*shows the cause.*runs 2: .*3 runs")
        [runs] = self.home.glob("cache/results/*/buggy/runs.jsonl")
        self.assertEqual([int(json.loads(line)["seed"]) for line in runs.read_text().splitlines()], [1, 2, 3])
        self.bugs(fixed=None, more='minimized = {plan = "^seed 5$"}')
        self.assertRegex(self.score(seed=1), r"(?s)unsynced: not counted.*4 runs")

    def test_a_time_needs_only_the_buggy_release(self):
        self.bugs(buggy=4, match='{property = "always", why = "damaged", output = "damaged[^\\f]*\\f"}')
        self.assertRegex(self.score("--times", "plain"), r"(?s)unsynced: found.*other failure, runs 1: [^\n]*missing")
        self.assertEqual((self.home / "bin/installed").read_text(), "store==4\n")
        self.score("--times", "plain", "--set-aside", status=2)

    def test_a_time_counts_only_a_plan_that_the_fixed_release_passes(self):
        self.write("bugs/storage/driver/check.sh", "read -r promise || exit 0\n"
                   "grep -q sync $OCTO_FILES/conda/store || { echo 'the sync is missing'; exit 1; }\n")
        self.write("bugs/storage/shared/scenario.yaml", re.sub(r"(?m)^faults:\n.*\n", "", SCENARIO) + "steps:\n"
                   "  - at 50ms restart n1\n")
        for way in "plain", "findings":
            self.bugs(match='{property = "always", why = "missing"}', more="replay-fixed = true")
            text = self.score("--times", way, "--at-least", 1, seed=1)
            self.assertRegex(text, r"(?s)unsynced: found.*the fixed release lacks the symptom: ok.* [1-9]\d* runs")
            [log] = self.home.glob(f"cache/times/unsynced-{way}-*/buggy/runs.jsonl")
            self.assertIn("search_seconds", json.loads(log.read_text().splitlines()[-1]))
            log.unlink()
            self.assertEqual((self.score("--times", way, seed=1), log.exists()), (text, False))

            self.bugs(fixed=1, more="replay-fixed = true")
            self.assertRegex(self.score("--times", way),
                             r"(?s)unsynced: missed.*has the symptom too.*other failure, runs 1: [^\n]*missing.* 1 runs")
            self.bugs(match='{why = "damaged"}')
            self.assertIn("unsynced: missed, 0.3 CPU seconds", self.score("--times", way, "--seconds", 0.3, seed=1))
        self.bugs(fixed=None, more='minimized = {plan = "x"}\nreplay-fixed = true')
        self.assertIn("needs the string 'fixed' for 'replay-fixed'", self.score("--times", "plain", status=2))

    def test_a_key_is_set_for_one_score(self):
        self.bugs()
        self.assertIn("found 1 of 1", self.score())
        self.assertIn("found 0 of 1", self.score("--set", "check-node=exit 0"))
        self.assertIn("not of the form KEY=VALUE", self.score("--set", "check-node", status=2))

    def fixed_search_replace(self, **members):
        [path] = self.results()[-1].glob("search-fixed*.json")
        path.write_text(json.dumps(json.loads(path.read_text()) | members))

    def test_a_fixed_release_whose_search_ends_early_still_gets_the_find(self):
        self.bugs(fixed=1)
        self.score()
        self.fixed_search_replace(find=None, runs=1)
        self.assertRegex(self.score(), r"(?s)unsynced: not counted.*has the symptom too.*found 0 of 1")

    def test_undecided_runs_do_not_clear_the_fixed_release(self):
        self.bugs()
        self.assertIn("found 1 of 1", self.score())
        self.fixed_search_replace(runs=3, undecided=3)
        self.assertRegex(self.score(), r"(?s)unsynced: not counted.*no run of the fixed release.*found 0 of 1")

    def test_a_closed_pipe_ends_it_quietly(self):
        self.bugs()
        reader, writer = os.pipe()
        os.close(reader)
        with open(writer) as closed:
            done = subprocess.run([sys.executable, "-B", BENCH / "run.py", "--install", "--bugs", self.home / "bugs",
                                   "--cache", self.home / "cache"], env=os.environ | self.path, stdout=closed,
                                  stderr=subprocess.PIPE, text=True)
        self.assertEqual((done.returncode, done.stderr), (-signal.SIGPIPE, ""))

    def test_a_change_makes_a_new_result(self):
        def folder(build=pathlib.Path(BUILD), seed=1, budget=60):
            settings = Settings(build, Cache(self.home / "cache"), seed, budget, loop=False)
            with unittest.mock.patch.dict(os.environ, self.path):
                return Measurement(settings, bugs_read(self.home / "bugs")[1]).folder
        self.bugs()
        for tool in "octo-sim", "octo-min":
            self.write(f"other/tools/{tool}", "")
        folders = [folder(), folder(seed=17), folder(budget=30), folder(build=self.home / "other")]
        self.bugs(more='cause = "search"')
        self.assertEqual(folder(), folders[0])
        for change in {"match": '{why = "is missing"}'}, {"fixed": 1}:
            self.bugs(**change)
            folders.append(folder())
        for name, text in ("driver/check.sh", CHECK), ("shared/scenario.yaml", SCENARIO):
            self.write(f"bugs/storage/{name}", text + "\n")
            folders.append(folder())
        self.assertEqual(len(set(folders)), len(folders))

    def test_set_aside_bugs_show_only_their_total(self):
        self.bugs(fixed=1)
        self.write("bugs/other/bugs.toml", 'untested = {registry = "conda", package = "store", buggy = "1", '
                                           'fixed = "2", set-aside = true}')
        self.assertRegex(self.score("--set-aside", "--only", "storage"),
                         r"\Aset aside: found 0 of 1, \d+ CPU seconds of search\n\Z")
        self.score("--only", "hidden", status=2)
        self.score("--set-aside", "--only", "hidden", status=2)
        self.bugs(fixed=5)
        self.assertEqual(self.score("--set-aside", status=1),
                         "set aside: found 0 of 2, 0 CPU seconds of search; 2 with errors\n")

    def test_a_release_that_does_not_install_or_start_is_an_error(self):
        for buggy, fixed, text in (5, 2, "nothing provides"), (3, 2, "buggy release"), (1, 3, "fixed release"):
            self.bugs(buggy, fixed)
            self.assertRegex(self.score(status=1), f"(?s)unsynced: error.*{text}.*1 with errors")
        self.assertIn("unsynced: error", self.score("--try", "--only", "unsynced", status=1))

    def test_a_writer_sees_nothing_of_the_bug(self):
        self.bugs()
        text = self.score("--try", "--jobs", 2) + self.score("--install", "--only", "storage")
        self.assertEqual(text.count(f"seed {LAST_SEED}: ok"), 4)
        for word in SECRET, "missing":
            self.assertNotIn(word, text)
        self.assertEqual(len((self.home / "bin/installed").read_text().split()), 2)
        self.write("bugs/storage/shared/test.toml", 'bugs = ["unsynced"]\npip = []\n')
        self.assertIn("unknown key 'pip'", self.score("--install", status=1))


class Parts(FolderCase):
    def test_symptoms(self):
        run = {"verdict": "broken", "property": "crash", "signature": "crash: exits", "why": "n1 exits: bad header",
               "faults": {"kill": 2, "power-loss": 0}}
        for match, shown in [
                ({"property": "crash", "why": ["n1", "bad head"]}, True), ({"why": ["n1", "torn"]}, False),
                ({"faults": "kill|pause"}, True), ({"faults": "power-loss"}, False), ({"faults": "kil"}, False),
                ({"faults": "none"}, False), ({"output": "^second$"}, True), ({"output": "third"}, False),
                ({"signature": "exits", "unless": {"why": "header"}}, False),
                ({"signature": "exits", "unless": [{"why": "footer"}]}, True),
                ([{"why": "torn"}, {"why": "header"}], True)]:
            self.assertEqual(Symptom(match).is_shown(run, lambda: "first\nsecond\n"), shown, match)
        self.assertFalse(Symptom({"why": ""}).is_shown(run | {"verdict": "undecided"}, self.fail))
        self.assertFalse(Symptom({"why": "torn", "output": "first"}).is_shown(run, self.fail))
        for match in None, {}, [], {"reason": "x"}, {"why": "("}, {"why": []}, {"why": 1}, {"unless": {"why": "x"}}, \
                {"plan": "x"}:
            self.assertRaises(Problem, Symptom, match)

    def test_a_signature_can_rule_out_a_symptom(self):
        symptom = Symptom([{"property": "^crash$", "why": "x"}, {"signature": "^consistency: lost"}])
        for signature, admits in ("crash: exits", True), ("consistency: lost", True), ("liveness: a crash", False):
            self.assertEqual(symptom.admits(signature), admits, signature)

    def test_the_logs_of_redis_and_zookeeper_tell_their_causes(self):
        matches = {bug.name: bug.entry["match"] for bug in bugs_read(BENCH)}
        signatures = {"redis": "liveness: not ready", "zookeeper": "consistency: lost"}
        stored, tries = "Address updated for node a, now ?:6379\n", "Connecting to MASTER ?:6379\nUnable to connect\n"
        other, end = "Connecting to MASTER 10.0.0.1:6379\n", "\f\n"
        diff, cut = "Getting a diff from the leader 0x2\n", "Truncating log to get in sync with the leader 0x2\n"
        gap = "Got zxid 0x20000000{} expected 0x100000004\nLearner received NEWLEADER message\n".format
        wrong, loaded = "[Commit] First digest mismatch\n", "[main] First digest mismatch\n"
        for name, fault, log, shown in [
                ("redis", "pause", stored + tries * 60 + end + other, True), ("redis", "pause", stored + tries, False),
                ("redis", "pause", stored + tries * 60 + other, False),
                ("redis", "kill", stored + tries * 60 + "Redis is starting\n", False),
                ("zookeeper", "pause", diff + wrong, True), ("zookeeper", "pause", diff + end + wrong, False),
                ("zookeeper", "kill", diff + loaded, False), ("zookeeper", "power-loss", diff + gap(1) + wrong, False),
                ("zookeeper", "power-loss", diff + gap(7) + wrong, True),
                ("zookeeper", "power-loss", cut + wrong + loaded, True),
                ("zookeeper", "power-loss", cut + wrong + end + loaded, False)]:
            run = {"verdict": "broken", "signature": signatures[name], "property": signatures[name].partition(":")[0],
                   "faults": {fault: 1}}
            self.assertEqual(Symptom(matches[name]).is_shown(run, lambda: log + end), shown, (fault, log))

    def test_the_scenarios_are_those_of_init(self):
        def settings(path):
            text = re.sub(r"(?m)^( *)(roles|actions):.*\n(\1 .*\n)*", "", path.read_text())
            pairs = re.findall(r"(?m)^(?:  )?([\w-]+): *(.*?) *(?:#.*)?$", text)
            return {(key, "" if key in ("ready", "leader") else value) for key, value in pairs if key not in own}

        own = {"name", "summary", "host", "nodes", "node", "invoke", "workload", "functions", "network", "setup-once"}
        queue = {"client-recovery", "deadlines", "recovery"}
        no_log = {"consistency", "leader", "spares", "vary", "LOG_ENTRIES"}
        departures = {"asynq": queue, "bullmq": queue, "dramatiq": queue, "rq": queue, "redis-rs": {"concurrency"}}
        departures |= {"badger": {"deadlines", "odd-inputs"}, "lokijs": {"concurrency", "deadlines"}}
        departures |= {"etcd": {"consistency"}, "garage": no_log | {"setup-cluster"}, "nsq": {"duplicates"},
                       "pysyncobj": {"power-losses", "vary", "LOG_ENTRIES"}, "redis": no_log | {"setup-cluster"},
                       "sharedb": no_log}
        departures |= {"chitchat": no_log | {"power-losses", "disk-errors", "TOMBSTONE_SECONDS", "VALUE_BYTES"},
                       "nats-cluster": {"consistency", "load", "setup-cluster", "LOG_ENTRIES", "MESSAGE_BYTES", "READ"},
                       "nats-single": {"setup-cluster", "vary", "MESSAGE_BYTES", "DELETION"},
                       "prometheus": {"power-losses", "vary", "BLOCK", "MEMORY_SNAPSHOT", "COMPRESS"},
                       "rabbitmq": {"setup-cluster", "duplicates", "recovery"},
                       "zookeeper": {"setup", "setup-cluster", "restart", "LOG_ENTRIES"}}
        single = {"nsq", "hocuspocus", "nats-single", "prometheus", "rabbitmq"}
        for kind, template, usual in (("storage", "store", {"deadlines"}), ("clients", "client", set()),
                                      ("replicated", "cluster", set()), ("servers", "cluster", set()),
                                      ("unseen", "cluster", set())):
            for path in (BENCH / kind).glob("*/*.yaml"):
                name = path.parent.name
                first = settings(ROOT / "examples/programs/first" / ("server" if name in single else template) / "octo.yaml")
                if "check-node" not in path.read_text():
                    self.assertLessEqual({key for key, _ in first ^ settings(path)}, departures.get(name, usual), path)

    def test_a_calm_scenario_lacks_only_its_faults(self):
        for faults in "faults: {kill: on}\n", "faults:\n  kill: on\n\n# too\n  pause: on\n":
            self.assertEqual(without_faults(f"a: 1\n{faults}b:\n  faults: 2").strip(), "a: 1\nb:\n  faults: 2")
            self.assertEqual(without_faults(f"a: 1\n{faults}".strip()), "a: 1\n")

    def test_a_change_replaces_a_key_of_programs_only(self):
        scenario = "a:\n  b: 1\nprograms:  # c\n  b: |\n    two\n    lines\n  bb: 2\nd:\n  b: 3\n"
        self.assertEqual(with_changes(scenario, [("b", "on"), ("e", "off")]),
                         "a:\n  b: 1\nprograms:  # c\n  e: off\n  b: on\n  bb: 2\nd:\n  b: 3\n")
        self.assertRaises(Problem, with_changes, "a: 1\n", [("b", "on")])

    def test_the_budget_covers_an_orphan_in_another_session(self):
        script = "(setsid sh -c 'echo $$; while :; do :; done' &); exec sleep 1000"
        with meter.Command(["sh", "-c", script], self.home, 0.3) as command:
            [(_, orphan)] = command
        self.assertEqual(command.status, meter.STOPPED)
        self.assertGreater(command.seconds, 0.3)
        self.assertFalse(pathlib.Path("/proc", orphan).exists())


if __name__ == "__main__":
    [BUILD] = take_paths(1)
    unittest.main()
