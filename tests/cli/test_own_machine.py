#!/usr/bin/env python3
"""What a user is told whose machine is wrong: it is the machine, where, and what repeats it.

usage: test_own_machine.py OWN LEASE OCTO_SIM [TEST]...
"""
import json
import os
import re
import resource
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from harness import FolderCase, Process, execute

OWN, LEASE, OCTO_SIM = sys.argv[1:4]
SANITIZED = b"__asan_init" in open(OWN, "rb").read()
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def run(fault, *words, program=OWN, **variables):
    return execute(program, *words, variables={"OWN_FAULT": fault, "NO_COLOR": "1", **variables})


def field(name, text):
    return re.search(rf"^ *{name} +(.*)$", text, re.M).group(1)


def library(name):
    """The path of one of the compiler's runtime libraries, or None."""
    compiler = shutil.which("gcc")
    path = compiler and execute(compiler, f"-print-file-name={name}").stdout.strip()
    return path if path and os.path.isabs(path) else None


class OwnMachine(unittest.TestCase):
    def broken(self, fault, *expected, words=("--seeds", "1..8", "--ops", "400")):
        """The fault is named as the machine's, and its line repeats it."""
        done = run(fault, *words)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("broken: machine at event", done.stdout)
        why = re.search(r"^  why +(.*)$", done.stdout, re.M).group(1)
        for text in expected:
            self.assertIn(text, why)
        line = re.search(r"^  replay +(.*)$", done.stdout, re.M).group(1)
        program, *again = shlex.split(line)
        if fault != "clock":
            self.assertIn(why, run(fault, *again, program=program).stdout)
        return why

    def test_sound(self):
        done = run("", "--seeds", "1..10")
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        self.assertEqual(run("", "--seed", "3", "--check-determinism").returncode, 0)

    def test_uses_the_index_and_compacts(self):
        """The nodes, the oracles and the model see the same index."""
        done = run("indexes", "--seeds", "1..10", "--ops", "400")
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)

    def test_compact_changes_the_state(self):
        self.broken("compact-alters", "compact changes the digest")

    def test_compact_fails_without_a_fault(self):
        self.broken("compact-fails", "compact reports a local failure")

    def test_reports_a_refusal_as_a_local_failure(self):
        self.broken("fails", "apply reports a local failure", "needs a result")

    def test_refuses_its_snapshot(self):
        self.broken("refuses", "refuses its own snapshot", "malformed input", "the last piece may be empty")

    def test_snapshot_forgets_a_field(self):
        self.broken("forgets", "does not come back from its own snapshot", "field left out")

    def test_a_replica_outside_the_cluster_is_no_node(self):
        lines = run("forgets", "--seeds", "1..40", "--nodes", "5", "--keep-going", "--json").stdout.splitlines()
        runs = [one for one in map(json.loads, lines) if "as it was" in one.get("why", "")]
        self.assertTrue(any("a replica outside the cluster restores" in one["why"] for one in runs))
        self.assertNotRegex("\n".join(lines), r"\bn0\b")
        self.assertEqual(len({one["signature"] for one in runs}), 1)

    def test_snapshot_does_not_end(self):
        self.broken("stuck", "snapshot does not get on")

    def test_snapshot_waits_for_a_whole_buffer(self):
        """A snapshot is given up just when the machine has asked for more room, and so does the next one."""
        done = run("wants-room", "--seeds", "1..60", "--ops", "400", "--faults", "disk", "--io-errors", "10", "-q")
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)

    def test_result_beyond_its_buffer(self):
        self.broken("long-result", "apply writes", "bytes where")

    def test_memory_too_small(self):
        self.broken("large", "too small for init", "--machine-memory")
        done = run("large", "--seeds", "1..10", "--machine-memory", "512 KiB", "-q")
        self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)
        done = run("alone", "--seed", "1", "--ops", "60", "--machine-memory", "128MiB", "-q")  # and so have its models
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))
        for size in "1KiB", "1GiB", "many", "":
            done = run("", "--machine-memory", size)
            self.assertEqual(done.returncode, 2)
            self.assertIn("needs a size from 64KiB to 256MiB", done.stderr)

    def test_memory_is_in_the_plan(self):
        with tempfile.TemporaryDirectory() as folder:
            plan = os.path.join(folder, "run.plan")
            made = run("large", "--seed", "4", "--ops", "50", "--machine-memory", "512KiB", "--record", plan)
            again = run("large", "--replay", plan)
            self.assertEqual((again.returncode, again.stderr), (0, ""))
            self.assertEqual(*(re.search("trace hash.*", done.stdout).group() for done in (made, again)))
            other = run("", "--replay", plan, program=OCTO_SIM)
            self.assertEqual(other.returncode, 2)
            self.assertIn("for the state machine 'sums', and this program has 'kv'", other.stderr)

    def test_assertion_of_the_machine(self):
        self.broken("assert", "assertion of the machine breaks in apply, for n", "sums->values[0] > 1000000",
                    "own_machine.c", "the command: 0")

    def test_not_deterministic(self):
        for fault in "clock", "global":
            self.broken(fault, "not deterministic", " gave n", ": 0", " -> ", "(event ", "; and n")
            done = run(fault, "--seed", "1", "--check-determinism")
            self.assertEqual(done.returncode, 3)
            first, other = re.findall(r"^  (?:first|other) run +\w+ +(.*)$", done.stdout, re.M)
            self.assertNotEqual(first, other)
            self.assertIn("trace  apply index=", first)
            self.assertIn(" -> ", first)

    def test_clients_are_told_what_came_of_it(self):
        self.assertEqual(run("asks", "--seeds", "1..12", "--ops", "300", "-q").returncode, 0)
        self.assertEqual(run("asks", "--seed", "5", "--ops", "300", "--check-determinism").returncode, 0)

    def test_model(self):
        self.broken("model", "the machine answers otherwise than its model; 0", "; the model: 0")

    def test_model_of_each_part(self):
        why = self.broken("part", "the machine answers otherwise than its model; sum ", ": 0", "; the model: 0")
        self.assertRegex(why, r"; sum (\d): 0\1")
        self.broken("spills", "otherwise than if there were this part alone; sum ", "; alone: 0")
        for fault in "alone", "queries":
            self.assertEqual(run(fault, "--seeds", "1..12", "--ops", "300", "-q").stdout, "")

    def test_reads_are_judged_by_the_model(self):
        self.broken("misreads", "otherwise than its model; sum ", "; a read on n", ", of entries up to ")

    @unittest.skipIf(LEASE == "none", "the example is a node, too, and there is no libuv")
    def test_example(self):
        done = run("", "--seeds", "1..10", "--json", program=LEASE)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)
        marks = json.loads(done.stdout.splitlines()[-1])["own_marks"]
        self.assertEqual(list(marks), ["refused-as-held", "ended-by-itself", "given-back-too-late"])
        self.assertNotIn(0, marks.values())
        self.assertIn("  coverage probes of lease\n    refused-as-held ", run("", "--seeds", "1..2", "--counters", program=LEASE).stdout)

    @unittest.skipIf(LEASE == "none", "likewise")
    def test_invariant_of_the_example(self):
        with tempfile.TemporaryDirectory() as folder:
            plan, environment = os.path.join(folder, "run.plan"), {**os.environ, "LEASE_BUG": "1"}
            for words in ("--seed", "1", "--record", plan), ("--replay", plan):
                done = execute(LEASE, *words, env=environment)
                self.assertEqual((done.returncode, done.stderr), (1, ""))
                self.assertRegex(done.stdout, r"two clients hold one lock; after hold lock \d for 9\d\d ms: token \d+; entry")
            self.assertIn("expect machine: two clients hold one lock\n", open(plan).read())

    def test_minimizer_and_farm_are_in_the_program(self):
        with tempfile.TemporaryDirectory() as folder:
            plan, database = os.path.join(folder, "small.plan"), os.path.join(folder, "farm.db")
            done = run("assert", "min", "--seed", "2", "--ops", "200", "--for", "20", "-o", plan)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("  lines ", done.stdout)
            self.assertRegex(done.stdout, r"n\d applies entry \d+: 0\w+ -> ")
            again = run("assert", "--replay", plan)
            self.assertEqual((again.returncode, again.stderr), (1, ""))
            self.assertIn("assertion of the machine breaks in apply", again.stdout)
            self.assertIn("machine sums\n", open(plan).read())
            done = run("assert", "farm", "--scenario", "swarm", "--seeds", "1..3", "--db", database)
            self.assertEqual(done.returncode, 1, done.stderr)
            line = re.search(r"^ +(\S+octo-own-machine --scenario.*)$", done.stdout, re.M).group(1)
            self.assertIn("assertion of the machine breaks", run("assert", *shlex.split(line)[1:]).stdout)

    def test_scenarios_and_farms_know_its_marks(self):
        with tempfile.TemporaryDirectory() as folder:
            scenario, database, rows = (os.path.join(folder, name) for name in ("mine.yaml", "farm.db", "rows"))
            for mark, status, said in (("seven-added: 1 in 4 seeds", 0, ""), ("seven-added: 1000", 1, "requires seven-added"),
                                       ("seven-aded: 1", 2, "did you mean 'seven-added'?"),
                                       ("never-at-all: 1 in 4 seeds", 1, "requires never-at-all 1 times in 4 seeds")):
                with open(scenario, "w") as file:
                    file.write(f"name: mine\nsummary: mine\nmix: none\noperations: 400\nrequire:\n  {mark}\n")
                done = run("alone", "--scenario", scenario, "--seeds", "1..4", "-q")
                self.assertEqual(done.returncode, status, done.stdout + done.stderr)
                self.assertIn(said, done.stdout + done.stderr)
            other = run("", "--scenario", scenario, program=OCTO_SIM)
            self.assertEqual(other.returncode, 2)
            self.assertIn("unknown key 'never-at-all'", other.stderr)
            # Its lines are right in every folder, whatever was typed.
            done = execute(os.path.relpath(OWN, folder), "farm", "--scenario", "mine.yaml", "--seeds", "1..4", "--db",
                           database, "--ndjson", rows, cwd=folder, variables={"OWN_FAULT": "alone"})
            self.assertEqual((done.returncode, done.stderr), (1, ""))
            self.assertIn("requires never-at-all 1 times in 4 seeds", done.stdout)
            self.assertRegex(done.stdout, r"\nmarks of sums\n  seven-added +\d+\n  never: never-at-all\n")
            with open(rows) as file:
                row = json.loads(file.readline())
            self.assertEqual(list(row["own_marks"]), ["seven-added", "never-at-all"])
            program, *again = shlex.split(row["replay"])
            self.assertEqual(json.loads(run("alone", *again, "--json", program=program).stdout)["hash"], row["hash"])

    @unittest.skipIf(LEASE == "none", "likewise")
    def test_what_is_left_of_a_wrong_machine_is_what_it_was_asked(self):
        with tempfile.TemporaryDirectory() as folder:
            plan, environment = os.path.join(folder, "small.plan"), {**os.environ, "LEASE_BUG": "1"}
            done = execute(LEASE, "min", "--seed", "1", "-o", plan, env=environment, status=0)
            locks = re.findall(r" ms  n1 applies entry \d: hold lock (\d+) for \d+ ms: token ([12])\n", done.stdout)
            self.assertEqual([token for _, token in locks], ["1", "2"], done.stdout)
            self.assertEqual(len({lock for lock, _ in locks}), 1)
            self.assertIn("\nops 2\n", open(plan).read())
            again = execute(LEASE, "--replay", plan, env=environment)
            self.assertEqual((again.returncode, again.stderr), (1, ""))

    def test_query_that_is_never_called(self):
        done = run("query", "--seed", "1", "--ops", "20")
        self.assertEqual(done.returncode, 0)
        self.assertIn("'query' is never called: 'reads' has to say", done.stderr)

    def crashed(self, fault, *expected):
        done = run(fault, "--seeds", "5..9", "--ops", "100")
        self.assertLess(done.returncode, 0)
        for text in (*expected, " in apply, for n", " of seed 5\n", "\n  command   0", " (2 bytes)\n"):
            self.assertIn(text, done.stderr)
        line = re.search(r"^  replay +(.*)$", done.stderr, re.M).group(1)
        again = run(fault, *shlex.split(line)[1:])
        self.assertEqual(again.stderr.splitlines()[:3], done.stderr.splitlines()[:3])
        before = run(fault, *shlex.split(re.search(r"^  before +(.*)$", done.stderr, re.M).group(1))[1:])
        self.assertEqual(before.returncode, 0, before.stderr)
        self.assertIn(" trace  apply index=", before.stdout)

    @unittest.skipIf(SANITIZED, "a sanitizer ends the program in its own way")
    def test_crashes(self):
        self.crashed("segfault", "the machine crashes (segmentation fault)")
        self.crashed("abort", "the machine crashes (abort)")

    def test_does_not_return(self):
        with Process(OWN, "--seed", 7, stderr=subprocess.PIPE, variables={"OWN_FAULT": "blocked"}) as process:
            self.assertIn("the machine does not return", process.stderr.readline())


SMALL = ("--nodes", "3", "--ops", "40")
SHORT = {"OCTO_CALLBACK_LIMIT": "500ms" if SANITIZED else "60ms"}


class FatalBugs(FolderCase):
    """A callback that crashes, exits or loops is a failure like any other."""

    def setUp(self):
        self.plan, self.trace, self.page = (os.path.join(self.home, name) for name in ("plan", "trace", "page"))

    def text(self, path):
        with open(path) as file:
            return file.read()

    def verdict(self, fault, why, status, words=("--seed", "1", *SMALL), **variables):
        """The run has a verdict, and both its replay line and its plan repeat it. Returns the signature."""
        done = run(fault, *words, "--json", "--record", self.plan, **variables)
        self.assertIn(done.returncode, (1, status, -signal.SIGABRT) if SANITIZED else (status,), done.stderr)
        row = json.loads(done.stdout)
        self.assertEqual((row["verdict"], row["property"]), ("broken", "machine"))
        self.assertRegex(row["why"], why)
        again = run(fault, *shlex.split(row["replay"])[1:], **variables)
        self.assertEqual((field("why", again.stdout), re.search(r"broken: .* at event (\d+)", again.stdout)[1]), (row["why"], str(row["event"])))
        again = run(fault, "--replay", self.plan, "--json", **variables)
        self.assertEqual(again.returncode, 1, again.stderr)
        self.assertNotIn("the plan expects", again.stderr)
        self.assertEqual([json.loads(again.stdout)[key] for key in ("why", "event", "hash")],
                         [row["why"], row["event"], row["hash"]])
        return field("expect", self.text(self.plan))

    def minimized(self, fault, *words, **variables):
        """The minimized plan fails as the run did. Returns the minimizer's figures."""
        done = run(fault, "min", *words, "--jobs", "1", "--json", "-o", self.plan, "--html", self.page, **variables)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        figures = json.loads(done.stdout)
        self.assertLess(figures["events"], figures["events_before"])
        again = run(fault, "--replay", self.plan, "--record", self.trace, **variables)
        self.assertEqual(again.returncode, 1, again.stderr)
        self.assertEqual(field("expect", self.text(self.trace)), figures["signature"])
        self.assertIn("</html>", self.text(self.page))
        return figures

    def test_every_way_to_die(self):
        site = r" in apply at <[\w.]+\+0x\w+( from [\w.]+\+0x\w+)?>; on n\d; the command: 0"
        ways = [("abort", r"crashes \(abort\)" + site, -signal.SIGABRT),
                ("wrecks", r"crashes \(abort\)" + site, -signal.SIGABRT),
                ("bus", r"crashes \(bus error\)" + site, -signal.SIGBUS),
                ("stack", r"crashes \(stack overflow\) in apply; on n", -signal.SIGSEGV),
                ("c-assert", r"crashes \(failed assertion: zero == 1 && 'quoted\? text'\)" + site, -signal.SIGABRT),
                ("exit", r"crashes \(exit\)" + site, 1),
                ("_exit", r"crashes \(exit\) in apply; on n", 1),
                ("hang", r"does not return from apply; .*OCTO_CALLBACK_LIMIT.*; the command: 0", 1)]
        if SANITIZED:  # the sanitizer reports the others before they happen
            ways[1] = ("segfault", r"crashes \((sanitizer error|segmentation fault)", 1)
        else:
            ways += [("segfault", r"crashes \(segmentation fault\)" + site, -signal.SIGSEGV),
                     ("divide", r"crashes \(division by zero, or the like\)" + site, -signal.SIGFPE)]
        signatures = set()
        for fault, why, status in ways:
            with self.subTest(fault):
                signatures.add(self.verdict(fault, why, status, **(SHORT if fault == "hang" else {})))
        self.assertEqual(len(signatures), len(ways))

    @unittest.skipIf(SANITIZED, "a sanitizer changes the code that the compiler generates")
    @unittest.skipIf(os.uname().machine != "x86_64", "depends on the code that the compiler generates")
    def test_callers_of_one_helper_differ(self):
        self.assertNotEqual(*(self.verdict(fault, r"at <fatal\S+ from ", -signal.SIGABRT) for fault in ("helper", "helper-too")))

    def test_every_callback(self):
        for callback in ("init", "query", "reads", "snapshot", "restore", "digest", "sample", "ask", "'invariant'",
                         "'reached'", "'part'", "its model", "an RPC handler"):
            with self.subTest(callback):
                words = ("--scenario", "node-requests") if "RPC" in callback else ()
                found = run("exit", *words, "--seeds", "1..40", "--nodes", "3", "--ops", "200", OWN_IN=callback)
                self.verdict("exit", rf"crashes \(exit\) in {callback} at <", 1,
                             shlex.split(field("replay", found.stdout))[1:], OWN_IN=callback)

    def test_text_is_only_called_for_a_trace(self):
        self.assertEqual(run("exit", *SMALL, OWN_IN="'text'").returncode, 0)
        self.verdict("exit", r"crashes \(exit\) in 'text' at <", 1, (*SMALL, "--trace", self.trace), OWN_IN="'text'")

    @unittest.skipIf(SANITIZED, "a sanitizer must be the first library, so nothing can be preloaded")
    @unittest.skipIf(not library("libstdc++.so.6"), "needs to preload the C++ library")
    def test_exception(self):
        self.verdict("throw", r"crashes \(uncaught exception: std::out_of_range\) in apply at <", -signal.SIGABRT,
                     LD_PRELOAD=library("libstdc++.so.6"))

    @unittest.skipIf(not SANITIZED and not library("libasan.so"), "needs AddressSanitizer")
    def test_sanitizer(self):
        variables = {"ASAN_OPTIONS": "symbolize=0", **({} if SANITIZED else {"LD_PRELOAD": library("libasan.so")})}
        self.verdict("heap", r"crashes \(sanitizer error: heap-buffer-overflow\) in apply at <", 1, **variables)
        done = run("heap", "--seeds", "1..2", "--keep-going", *SMALL, **variables)
        self.assertEqual(done.stderr.count("ERROR: AddressSanitizer"), 2)
        self.assertIn("2 runs, 0 ok, 2 broken", done.stdout)

    def test_keep_going(self):
        words = ("--seeds", "1..12", "--keep-going", "--nodes", "3", "--ops", "100", "--json")
        done = run("two", *words)
        self.assertEqual(done.returncode, 1)
        *rows, sums = map(json.loads, done.stdout.splitlines())
        self.assertEqual([row["seed"] for row in rows], list(range(1, 13)))
        broken = [row for row in rows if row["verdict"] == "broken"]
        self.assertEqual((sums["runs"], sums["broken"]), (12, len(broken)))
        self.assertTrue(0 < len(broken) < 12)
        healthy = list(map(json.loads, run("", *words).stdout.splitlines()))
        for row, other in zip(rows, healthy):
            self.assertEqual(row["hash"] == other["hash"], row["verdict"] == "ok")
        # The two bugs differ only in their place, and the minimizer stays with each.
        seeds = {re.search("<.*>", row["why"]).group(): row for row in broken}
        self.assertEqual(sorted(row["why"][-2:] for row in seeds.values()), ["0b", "0c"])
        for site, row in () if SANITIZED else seeds.items():
            figures = self.minimized("two", *shlex.split(row["replay"])[1:], "--same-seed")
            self.assertIn(site, figures["signature"])
            self.assertEqual(field("why", run("two", "--replay", self.plan).stdout)[-2:], row["why"][-2:])

    def test_trace_has_each_line_once(self):
        words = ("--seed", "3", "--nodes", "5", "--ops", "400")
        for fault in "abort", "exit", "_exit":
            done = run(fault, *words, "--trace", "-", "--html", self.page, OWN_AT="390")
            event = re.search(r"broken: machine at event (\d+)", done.stderr).group(1)
            before = run("", *words, "--trace", "-", "--until", str(int(event) - 1)).stdout
            before = before[:before.rindex("\n", 0, before.rindex(" counts "))]
            self.assertGreater(len(before), 1 << 20)  # more than the stream's buffer
            self.assertTrue(done.stdout.startswith(before))
            self.assertLess(done.stdout.count("\n") - before.count("\n"), 60)
            self.assertIn("the machine crashes", done.stdout[len(before):])
            self.assertIn("</html>", self.text(self.page))

    def test_minimizer_of_an_endless_loop(self):
        self.assertIn("does not return from apply",
                      self.minimized("hang", *SMALL, "--same-seed", OWN_AT="2", **SHORT)["signature"])

    def test_check_determinism(self):
        done = run("exit", "--seeds", "1..2", "--keep-going", *SMALL, "--check-determinism", "--json")
        self.assertEqual(done.returncode, 1, done.stderr)
        for row in map(json.loads, done.stdout.splitlines()[:2]):
            self.assertEqual((row["verdict"], row["deterministic"]), ("broken", True))

    def test_crash_that_does_not_repeat(self):
        done = run("global-crash", "--seeds", "1..20", "--keep-going", *SMALL)
        self.assertEqual(done.returncode, 1)
        self.assertIn("crashes (abort) in apply", field("why", done.stdout))

    def test_limit_counts_cpu_time(self):
        self.assertEqual(run("sleeps", *SMALL, OCTO_CALLBACK_LIMIT="100ms").returncode, 0)
        self.assertIn("does not return from apply", run("slow", *SMALL, OCTO_CALLBACK_LIMIT="40ms").stdout)
        for limit in "", "off", "1s":
            self.assertEqual(run("slow", *SMALL, OCTO_CALLBACK_LIMIT=limit).returncode, 0)

    def test_bad_settings(self):
        for name, value in (("OCTO_CALLBACK_LIMIT", "5"), ("OCTO_CALLBACK_LIMIT", "1ms"), ("OCTO_CALLBACK_LIMIT", "25h"),
                            ("OCTO_ISOLATE", "maybe")):
            for words in (), ("--seeds", "1..2"), ("min",):
                done = run("", *words, **{name: value})
                self.assertEqual((done.returncode, done.stdout), (2, ""))
                self.assertRegex(done.stderr, f"{name} must be .*, not '{value}'")

    def test_any_signal_that_a_callback_brings_about_is_a_verdict(self):
        self.verdict("killed", r"crashes \(SIGTERM\) in apply; on n", -signal.SIGTERM)

    def test_program_goes_on_after_the_runs(self):
        self.assertRegex(run("counts", *SMALL, "-q").stdout, r"^applied [1-9]\d+\n$")
        self.assertEqual(run("", *SMALL, OWN_THREAD="1").returncode, 0)
        done = run("exit", *SMALL, OWN_THREAD="1")
        self.assertEqual((done.returncode, done.stdout.count("broken: machine")), (1, 1))

    def test_without_isolation(self):
        done = run("abort", *SMALL, OCTO_ISOLATE="off")
        self.assertEqual((done.returncode != 0, done.stdout), (True, ""))
        self.assertIn("the machine crashes (abort) in apply", done.stderr)

    @unittest.skipIf(SANITIZED, "a sanitizer does not work under a debugger")
    @unittest.skipIf(not shutil.which("gdb"), "needs gdb")
    def test_debugger_stops_at_the_fault(self):
        for fault, stop in ("segfault", "SIGSEGV"), ("hang", "SIGTRAP"):
            done = run(fault, "-nx", "-batch", "-ex", "run", "-ex", "backtrace", "--args", OWN, *SMALL, program="gdb", **SHORT)
            if "ptrace" in done.stderr:
                self.skipTest("tracing is not permitted")
            self.assertRegex(done.stdout, f"(?s)received signal {stop}.*own_apply.*octo_sim_main")

    def test_due(self):
        words = ("--seeds", "1..80", "--nodes", "3", "--ops", "300", "--keep-going", "-q")
        for fault in "due", "due-early":
            done = run(fault, *words)
            self.assertEqual((done.returncode, done.stdout), (0, ""))
        done = run("due-forgotten", *words)
        whys = re.findall(r"^  why +(.*?);", done.stdout, re.M)
        self.assertEqual(set(whys), {"restore does not set context->due as apply did"})
        self.verdict("due-forgotten", "restored a snapshot at event", 1, shlex.split(field("replay", done.stdout))[1:])

    def test_due_of_a_backup(self):
        """In some runs, only the kernel of the backup command restores a snapshot."""
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            file.write("name: mine\nsummary: A test\nhost: server\nnodes: 3\noperations: 300\nmix: none\n"
                       "faults:\n  operator-backup: on\n")
            file.flush()
            for first in range(1, 1000, 50):
                done = run("due-forgotten", "--scenario", file.name, "--seeds", f"{first}..{first + 49}", "--keep-going", "--json")
                reasons = [line["why"] for line in map(json.loads, done.stdout.splitlines()) if line.get("verdict") == "broken" and "seed" in line]
                for why in reasons:
                    self.assertRegex(why, "^restore does not set context->due as apply did; ")
                if any(re.search("did; a backup command .*; then backup: ", why) for why in reasons):
                    return
        self.fail("the check of a backup has failed in no seed")

    def test_due_that_never_advances(self):
        words, why = ("--nodes", "1", "--ops", "5", "--faults", "none"), "^apply never moves context->due past log time;"
        self.verdict("due-stuck", why + " n1 was called for it 1000 times", 1, words)
        self.verdict("due-busy", why + " n1 was called for it 160 times", 1, words, OWN_OVERDUE="20")
        self.assertRegex(field("why", run("due-stuck", *words, OWN_OVERDUE="1000000").stdout), why + ".*; then liveness: ")
        self.assertIn("context->due", self.minimized("due-stuck", *SMALL, "--same-seed", OWN_OVERDUE="5")["signature"])


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
