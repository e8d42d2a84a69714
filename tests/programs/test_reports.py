#!/usr/bin/env python3
"""A report about programs says what a run has not tested, and why it failed.

usage: test_reports.py BUILD
"""
import json
import re
import signal
import subprocess
import unittest

from scenario import TOOLS, Case
from harness import WAIT_SECONDS

WORKS = "while :; do echo 0 :invoke :read nil; sleep 0.2; echo 0 :ok :read nil; done"
SERVER = """
import socket
listener = socket.create_server(("", 7000))
while True:
    try:
        with listener.accept()[0] as peer:
            while data := peer.recv(99):
                peer.send(data)
    except OSError:
        pass
"""
CLIENT = """
import socket, time
while True:
    time.sleep(0.2)
    print("0 :invoke :read nil")
    try:
        with socket.create_connection(("n1", 7000)) as peer:
            peer.send(b"?")
            peer.recv(1)
        print("0 :ok :read nil")
    except OSError as error:
        print("0 :fail :read nil", error)
"""


def operations(*lines):
    """A client that performs these operations, each given as its completion."""
    return "".join(f'echo "0 :invoke {":read nil" if line.startswith(":read") else line}"; sleep 0.01; echo "0 :ok {line}"\n'
                   for line in lines)


class Reports(Case):
    def report(self, *words, status=0):
        seeds = () if "--seeds" in words else ("--seed", 1)
        done = self.tool("octo-sim", "--scenario", "test.yaml", *seeds, *words, status=status)
        return done.stdout + done.stderr

    def echo(self, **keys):
        """Only n1 serves."""
        (self.folder / "server.py").write_text(SERVER)
        (self.folder / "client.py").write_text(CLIENT)
        self.scenario(**{"node": "[ $OCTO_NODE = 1 ] || exec sleep 999; exec python3 -S $OCTO_FILES/server.py",
                         "client": "exec python3 -S $OCTO_FILES/client.py", "clients": 1, **keys})


class Untested(Reports):
    def test_clients_and_nodes_that_served_nothing(self):
        self.echo(nodes=3, clients=3, client="[ $OCTO_CLIENT = 2 ] || exec sleep 999; exec python3 -S $OCTO_FILES/client.py")
        report = self.report()
        self.assertIn("clients without a successful operation: c1, c3\n", report)
        self.assertIn("nodes that served no operation: n2, n3\n", report)
        self.assertIn("nodes that exchanged no data with another computer: n2, n3\n", report)
        self.assertIn("served no operation: n2, n3 in 2 of 2 runs\n", self.report("--seeds", "1..2"))
        self.assertEqual(self.run_seed()["idle_clients"], {"c1": 1, "c3": 1})

    def test_a_run_that_uses_everything_has_no_warning(self):
        self.echo()
        self.assertNotIn("warning", self.report())

    def test_a_text_of_leader_that_no_node_prints(self):
        for leader, warns in ("elected", False), ("Elected", True):
            self.scenario(node="echo elected; exec sleep 999", check="echo Elected", leader=leader)
            self.assertEqual("missing: a node that prints the text of 'leader'" in self.report(), warns)

    def test_a_fault_with_a_rate_is_forced(self):
        for kind in "connection-reset", "message-lost", "message-delayed":
            with self.subTest(kind):
                self.echo(more=f"faults:\n  {kind}: 0.0001%\n")
                self.assertEqual(self.run_seed()["faults"][kind], 1)
        for kind in "crash-at-io", "disk-write-error", "disk-sync-error":
            with self.subTest(kind):
                self.scenario(node="while :; do echo x >file; sync file; sleep 0.1; done", check="true",
                              more=f"faults:\n  {kind}: 0.0001%\n")
                self.assertEqual(self.run_seed()["faults"][kind], 1)

    def test_a_fault_that_cannot_occur(self):
        self.scenario(client=WORKS, clients=1, more="faults:\n  connection-reset: on\n")
        self.assertIn("but that never occurred: connection-reset\n", self.report())
        search = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..2", status=1)
        self.assertIn("turns connection-reset on, but it never occurred in any run", search.stdout)
        self.scenario(client=WORKS, clients=1, more="faults:\n  message-duplicated: on\n  kill: on\n")
        self.assertIn("but that never occurred: message-duplicated\n", self.report())

    def test_linearizability_needs_a_write_and_a_read(self):
        for lines, checked in ([":read nil"], False), ([":write 1"], False), ([":write 1", ":read 1"], True):
            self.scenario(client=operations(*lines), clients=1)
            self.assertEqual("were on: linearizability" in self.report(), checked, lines)

    def test_a_stopped_node_does_not_hold_back_the_clients(self):
        for setup in {}, {"setup": "sleep 0.1; echo setup >>log"}:
            self.scenario(nodes=3, node="echo node >>log; exec sleep 99", client=f"echo begins; {WORKS}", clients=1,
                          time="4s", more="faults:\n  pause: on\nsteps:\n  - at 0s stop n3 for 1500ms\n", **setup)
            self.assertEqual(self.output().count("begins"), 1)
            self.assertEqual((self.folder / "kept/n3/log").read_text(), "setup\n" * len(setup) + "node\n")
            self.report("--history", "run.edn")
            self.assertRegex((self.folder / "run.edn").read_text(), r"^\{:index 0, :time \d{1,9},")

    def test_every_probe_is_listed(self):
        self.scenario(client=f"for n in $(seq 200); do echo octo: reached again; echo octo: reached p$n; done; {WORKS}",
                      clients=1)
        self.assertRegex(self.report("--counters"), r"probes reached\n +\(others\) +73\n +again +200\n")
        self.assertRegex(self.report("--seeds", "1..2", "--counters"), r"\n +again +400\n")
        self.assertRegex(self.report(), r"\n  probes    \(others\) \(73\), again \(200\), .*\n.*\n +and \d+ more, which --counters lists\n")
        self.assertEqual(json.loads(self.report("--seeds", "1..2", "--json").splitlines()[-1])["probes"]["p7"], 2)


class Lines(Reports):
    def test_long_lines_are_whole(self):
        for last, verdict in ("", "ok"), ("0", "broken"):
            self.scenario(client="v=v$(seq -s '' 200000)\n" + operations(":write $v", f":read ${{v}}{last}"), clients=1)
            self.assertEqual(self.run_seed()["verdict"], verdict)

    def test_the_limit_of_a_line(self):
        self.scenario(check="head -c 67108865 /dev/zero")
        self.assertIn("head on c1 exceeds the limit of 64 MiB in a line", self.report(status=4))


class Causes(Reports):
    def test_liveness_quotes_the_error_and_the_check(self):
        fails = "while sleep 0.5; do echo 0 :invoke :read nil; echo 0 :fail :read nil {}; done"
        for keys, why in (({}, "of c1 at 3.* ms: stream not found$"),
                          ({"client": "echo no route; " + fails.format("")}, "the last line of c1, at .* ms: no route$"),
                          ({"check": "echo records are lost; exit 1"}, "stream not found; .*'check' exits.*records are lost$"),
                          ({"check": "true"}, "stream not found; the command 'check' passes$"),
                          ({"check": "echo waiting; sleep 99"}, "stream not found; .*does not end.*: waiting$")):
            with self.subTest(keys):
                self.scenario(**{"client": fails.format("stream not found"), "clients": 1, "recovery": "2200ms", **keys})
                run = self.run_seed()
                self.assertEqual(run["signature"], "liveness: no operation succeeds after healing")
                self.assertRegex(run["why"], why)

    def test_a_crash_is_told_by_its_exception(self):
        for output, name, message in (
                ("[main] ERROR Unable to load\njava.io.EOFException\n\tat a.B.c(B.java:1)\n[main] ERROR Exiting JVM",
                 "java.io.EOFException", "its last line: [main] ERROR Exiting JVM"),
                ('Exception in thread "main" java.lang.RuntimeException: no\n\tat a.B.c(B.java:1)\n'
                 "Caused by: a.CorruptError: bad magic\n\tat a.B.d(B.java:2)\n\t... 1 more", "a.CorruptError: bad magic", "1 more"),
                ("java.io.IOException: The epoch, f is old\n[ERROR] Exiting", "java.io.IOException: The epoch", ", f is old"),
                ("java.io.FileNotFoundException: /a/b (No such file)", "java.io.FileNotFoundException", ": /a/b"),
                ("KeyError: 'apple'", "KeyError", "apple"),
                ("0:01 [ERROR] DB: Can't read page 7 of './a'\n[Note] Closing\n[ERROR] Aborting",
                 "[ERROR] DB: Can't read page # of", "'./a'; its last line: [ERROR] Aborting"),
                ("[ERROR] Bad header. Run a repair", "[ERROR] Bad header", "Run a repair"),
                ("panic: page is free: 7\n\ngoroutine 1 [running]:\nmain.main()\n\t/a/b.go:5 +0x1d", "panic: page is free", ": 7"),
                ("thread 'main' panicked at src/log.rs:2:5:\ntorn entry\nnote: run with `RUST_BACKTRACE=1`",
                 "panicked at src/log.rs:#:#: torn entry", "torn entry"),
                ("TypeError: x is null\n    at f (/a.js:1:1)\n\nNode.js v18.19.0", "TypeError: x is null", "Node.js")):
            with self.subTest(name):
                (self.folder / "output").write_text(output + "\n")
                self.scenario(node="cat $OCTO_FILES/output; exit 1", check="true")
                run = self.run_seed()
                self.assertEqual(run["signature"], f"crash: the command 'node' on # exits with status # after {name}")
                self.assertIn(message, run["why"])

    def test_an_old_exception_is_not_blamed(self):
        self.scenario(node="echo java.io.EOFException; sleep 6; echo full; exit 1", check="true", time="9s")
        self.assertEqual(self.run_seed()["why"], "the command 'node' on n1 exits with status 1; its last line: full")

    def test_an_old_error_is_not_blamed(self):
        for rest, cause in ("sleep 2; echo full", " after full"), ("sleep 0.2; echo '[ERROR] Full'", " after [ERROR] Full"):
            self.scenario(node=f"echo '[ERROR] No peer'; {rest}; exit 1", check="true", time="9s")
            self.assertEqual(self.run_seed()["signature"], f"crash: the command 'node' on # exits with status #{cause}")

    def test_a_check_is_told_by_its_exception_only_in_place_of_a_frame(self):
        for end, cause in ("", "a.LostException: gone"), ("a put is lost", "a put is lost"):
            self.scenario(check=f"printf 'a.LostException: gone\\n\\tat a.B.c(B.java:1)\\n{end}\\n'; exit 1")
            self.assertEqual(self.run_seed()["signature"], f"always: the command 'check' on # exits with status #: {cause}")

    def test_an_escape_leaves_no_letter_in_the_sentence_but_stays_in_the_signature(self):
        self.scenario(check="printf '%s' 'gone\\nfor good'; echo; exit 1")
        run = self.run_seed()
        self.assertRegex(run["why"], ": gone for good$")
        self.assertRegex(run["signature"], ": gone nfor good$")

    def test_a_value_that_looks_like_a_heading_stays_in_its_line(self):
        self.scenario(client="""echo '0 :invoke :read nil'; sleep 0.01; echo '0 :ok :read "  stacks    x"'""", clients=1)
        self.assertIn('read -> "  stacks    x"\n', self.tool("octo-sim", "test.yaml", "--seed", 1, status=1).stdout)

    def test_a_lost_append_is_named(self):
        def client(*lines):
            return "".join(f"echo '0 :invoke {f} [k {'nil' if f == ':get' else value}]'; sleep 0.01; "
                           f"echo '0 {outcome} {f} [k {value}]'; sleep 0.01\n" for outcome, f, value in map(str.split, lines))
        for lines, why, told in (
                ([':info :append "gone."', ':ok :append "b."', ':ok :get "b.gone."', ':ok :append "c."', ':ok :get "b.c."'],
                 "^the append of 'gone.' to key k by c1 is lost: c1 read it, but a later read of c1 lacks it; ",
                 r'(?s)append of "gone." .* is lost.*line 1,.*line 5,.*is the last read that has "gone.".*line 9,'),
                ([':ok :append "a."', ':ok :append "gone."', ':ok :get "a."'], "'gone.'.* is lost: it was acknowledged",
                 r'(?s)line 3,.*acknowledges "gone.".*line 5,.*lacks "gone."')):
            self.scenario(client=client(*lines), clients=1)
            run = self.run_seed("--history", "run.edn")
            self.assertEqual(run["signature"], "linearizable: no order of the operations explains a read")
            self.assertRegex(run["why"], why)
            self.assertRegex(self.tool("octo-check", "run.edn", status=1).stdout, told)
        self.scenario(client=client(':ok :append "a."', ':ok :put "b."', ':ok :get "c."'), clients=1)
        self.assertNotIn("is lost", self.run_seed()["why"])

    def test_a_conflict_of_registers_cites_all_of_its_operations(self):
        def done(function, value, outcome="ok", process=0):
            asked = re.sub(r"\w+\]", "nil]", value) if function == "read" else value
            return [f"{process} :invoke :{function} {asked}", f"{process} :{outcome} :{function} {value}"]
        first, rival = done("cas", "[4 [7 8]]"), done("cas", "[4 [7 9]]", process=1)
        for lines, kind, why, roles in (
                ([first[0], *rival, first[1]], "compare-and-set",
                 "c1 succeeded with a compare-and-set of key 4 from 7 to 8, but c1 also changed it from 7 to 9 at the same time",
                 ["writes 7", "replaces 7 with 9", "replaces 7 too, which only one of them can"]),
                (done("write", "[4 8]") + done("read", "[4 7]"), "read", "c1 read 7 from key 4, but c1 had changed it to 8, 10 ms earlier",
                 ["writes 7", "writes 8, and is acknowledged", "begins after that, and still finds 7"]),
                (done("write", "[4 8]", "info") + done("read", "[4 8]") + done("read", "[4 7]"), "read",
                 "c1 read 7 from key 4, but c1 had already read 8, 10 ms earlier",
                 ["writes 7", "writes 8", "shows that this has taken effect", "begins after that, and still finds 7"]),
                (done("write", "[4 8]", "fail") + done("read", "[4 8]"), "read", "c1 read 8 from key 4, but the write of 8 had failed",
                 ["leaves 7 there", "fails, and so must have no effect", "finds 8"]),
                (done("write", "[4 nil]", "info") + done("read", "[4 nil]") + done("read", "[4 7]"), "read",
                 "c1 read 7 from key 4, but c1 had already found it absent, 10 ms earlier",
                 ["writes 7", "deletes the key", "shows that this has taken effect", "begins after that, and still finds 7"]),
                (done("cas", "[4 [5 8]]", "info") + done("read", "[4 8]"), "read",
                 "c1 read 8 from key 4, but the longest order of the other operations leaves 7 there",
                 ["is number 1 of that order", "would leave 8 there, but has no place in that order", "needs 8, and cannot come next"]),
                (done("read", "[4 nil]"), "read", "c1 found key 4 absent, but c1 had set it to 7, 10 ms earlier",
                 ["writes 7, and is acknowledged", "begins after that, and still finds nothing"])):
            with self.subTest(why):
                self.scenario(client="".join(f"echo '{line}'; sleep 0.01\n" for line in done("write", "[4 7]") + lines), clients=1, time="1s")
                run = self.run_seed("--history", "run.edn", "--trace", "run.trace")
                self.assertEqual(run["signature"], f"linearizable: no order of the operations explains a {kind}")
                self.assertEqual(re.sub(r"\b1\d ms", "10 ms", run["why"]), f"{why}; no order of the operations explains a {kind}")
                self.assertEqual(re.findall(r" role=(\w+) \| (.*)", (self.folder / "run.trace").read_text()),
                                 [("witness", role) for role in roles[:-1]] + [("wrong", roles[-1])])
                self.assertEqual(re.findall(r"(?m)^      (\S.*)", self.tool("octo-check", "run.edn", status=1).stdout), roles)

    def test_a_story_tells_every_fault_or_says_so(self):
        for restarts, left_out in (4, False), (9, True):
            self.scenario(nodes=3, check="true", more="steps:\n" + "".join(
                f"  - at {200 * (n + 1)}ms restart all\n" for n in range(restarts)), time="3s",
                node=f"echo x >>starts; [ $(wc -l <starts) -gt {restarts} ] && sleep 0.5 && echo octo: violated last; exec sleep 99")
            self.report("--trace", "run.trace", status=1)
            story = self.tool("octo-view", "--story", "-", "run.trace", status=0).stdout
            untold = re.search(rf"leaves out (\d+) of the {3 * restarts} faults", story)
            self.assertEqual(untold is not None, left_out, story)
            told = re.findall(r"(?m)^ +[\d.]+ ms  n\d is killed$", story)
            self.assertEqual(len(told) + (int(untold[1]) if untold else 0), 3 * restarts, story)


class Commands(Reports):
    def test_faults_none_says_what_the_file_keeps(self):
        self.scenario(check="true", more="faults:\n  kill: on\nsteps:\n  - at 100ms pause n1 for 10ms\n")
        self.assertIn("--faults none replaces only the scenario's 'mix'; its file still has: kill, steps\n",
                      self.report("--faults", "none"))
        self.assertNotIn("note", self.report())
        self.scenario(check="true", mix="swarm")
        self.assertNotIn("note", self.report("--faults", "none"))

    def test_refusals_give_advice_that_helps(self):
        self.scenario(check="true")
        self.assertIn("--check-determinism cannot be combined with --history and --keep",
                      self.report("--check-determinism", "--keep", "kept", status=2))
        self.scenario(check="true", more="steps:\n  - at 1s hang disk of n1\n")
        self.assertIn("programs do not support", self.report(status=2))

    def test_a_name_with_a_dot_is_a_file(self):
        self.scenario(check="false")
        (self.folder / "test.yaml").rename(self.folder / "test.yml")
        self.assertEqual(self.run_seed(scenario="test.yml")["property"], "always")
        farm = self.tool("octo-farm", "--scenario", "test.yml", "--seeds", "1..1", "--jobs", 1, status=1).stdout
        self.assertIn(f"--scenario {self.folder / 'test.yml'} ", farm)

    def interrupted(self, number, *words):
        """Sends a signal once the first failure has been printed, and returns what follows."""
        self.run_seed("--until", 1)  # This skips the test where programs cannot run.
        with subprocess.Popen([TOOLS / "octo-sim", "--scenario", "test.yaml", "--seeds", "1..99999999", "--keep-going",
                               *words], cwd=self.folder, stdout=subprocess.PIPE, text=True,
                              preexec_fn=lambda: signal.signal(number, signal.SIG_DFL)) as search:
            search.stdout.readline()
            search.send_signal(number)
            rest = search.stdout.read()
            self.assertEqual(search.wait(WAIT_SECONDS), -number)
        return rest

    def test_an_interrupted_search_reports(self):
        self.scenario(check="echo lost; false")
        for number in signal.SIGTERM, signal.SIGINT:
            self.assertRegex(self.interrupted(number), r"(?s)seeds 1\.\.(\d+): \1 runs?, 0 ok, \1 broken.*by signature.*"
                             r"interrupted in seed (\d+), after \1 runs? of which 0 were ok; --seeds \2\.\.99999999 goes on")
        summary = json.loads(self.interrupted(signal.SIGTERM, "--json").splitlines()[-1])
        self.assertEqual((summary["interrupted"], summary["complete"], summary["ok"]), (True, False, 0))
        self.scenario(node="echo x >file; sync file; echo done", more="faults:\n  crash-at-io: on\n", **{"check-node": "false"})
        self.assertRegex(self.interrupted(signal.SIGTERM, "--sweep", "plans"), "the power failed at (?s:.*)interrupted in the sweep")

    def test_progress_without_a_terminal(self):
        self.scenario(node="echo x >file; sync file", more="faults:\n  crash-at-io: on\n", **{"check-node": "true"})
        words, always = ("--scenario", "test.yaml", "--seeds", "1..1"), {"OCTO_PROGRESS": "0s"}
        for tool, more, line in (("octo-sim", ["--json"], r"seed 1 of 1\.\.1, 0 broken"), ("octo-farm", ["--jobs", 1], ". runs, "),
                                 ("octo-sim", ["--sweep", "plans"], "seed 1, point 1 of ")):
            done = self.tool(tool, *words, *more, env=always)
            self.assertRegex(done.stderr, rf"(?m)^after \d+ s: {line}")
            self.assertNotRegex(done.stdout, r"after \d+ s:")
        self.assertEqual(self.tool("octo-sim", *words, "-q", env=always).stderr, "")
        self.assertEqual(self.tool("octo-sim", *words, env={"OCTO_PROGRESS": "1h"}).stderr, "")
        self.assertIn("needs a time", self.tool("octo-sim", *words, env={"OCTO_PROGRESS": "soon"}).stderr)
        merged = self.tool("octo-sim", *words, "--json", env=always, stderr=subprocess.STDOUT).stdout
        self.assertEqual([line[0] for line in merged.splitlines()], ["{", "{"])

    def test_a_failure_names_the_drawn_file_system(self):
        self.scenario(check="false", more="disk:\n  file-system: any\n")
        report = self.report("--trace", "trace", status=1)
        drawn = re.search(r"file-system=(\w+)", (self.folder / "trace").read_text())[1]
        self.assertIn(f"simulated file systems: {drawn}\n", report)
        self.assertNotIn("simulated file systems", self.report("--file-system", "posix", status=1))

    def test_rot_target_gets_a_note(self):
        self.scenario(check="true", more="schedule:\n  rot-target: vote\n")
        self.assertIn("'rot-target' has no effect on programs", self.report(status=0))

    def test_a_farm_reports_on_the_programs(self):
        self.scenario(nodes=2, client=f"echo octo: reached '<lease>'; {WORKS}", clients=1)
        for shard in 1, 2:
            self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..4", "--jobs", 1, "--shard", f"{shard}/2",
                      "--db", f"{shard}.db", status=0)
        self.tool("octo-farm", "merge", "all.db", "1.db", "2.db", "2.db", status=0)
        forms = {form: f"farm.{form}" for form in ("junit", "html", "markdown", "ndjson", "pairs")}
        text = self.tool("octo-farm", "report", *(word for form, name in forms.items() for word in (f"--{form}", name)),
                         "--counters", "all.db", status=0).stdout
        forms = {"text": text, **{form: (self.folder / name).read_text() for form, name in forms.items()}}
        self.assertRegex(text, r"probes reached\n +<lease> +4\n")
        self.assertNotIn("never:", text)
        self.assertIn("<dt>&lt;lease&gt;</dt>", forms["html"])
        first, *_, summary = map(json.loads, forms.pop("ndjson").splitlines())
        self.assertEqual((first["host"], summary["machine"], summary["probes"]), ("programs", "programs", {"<lease>": 4}))
        for form, report in forms.items():
            self.assertNotRegex(report, r"pre-vote|operator-rollback|node-halted|\bkv\b", form)
            if form != "pairs":
                self.assertIn("test has nodes that served no operation: n1, n2 in 4 of 4 runs", report)


if __name__ == "__main__":
    unittest.main()
