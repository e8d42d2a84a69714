#!/usr/bin/env python3
"""Different defects have different signatures, and a known one hides no other. usage: test_signatures.py BUILD"""
import contextlib
import json
import re
import shutil
import sqlite3
import unittest

from scenario import BUILD, Case, execute

EXITS = "crash: the command 'node' on # exits with status #"


class Signals(Case):
    def crash(self, words, *flags):
        if not (self.folder / "srv").exists():
            shutil.copy(BUILD / "tests/programs-crashes", self.folder / "srv")
        self.scenario(node=f"echo serving; exec $OCTO_FILES/srv {words}", check="true")
        return self.run_seed(*flags)

    def test_the_signature_has_the_function(self):
        for words, end in (("v1", "dies of SIGSEGV at <apply_v1>"),
                           ("v2", "dies of SIGSEGV at <apply_v2>"),
                           ("library", "dies of SIGSEGV at <serve>"),
                           ("pointer", "dies of SIGSEGV at <serve>"),
                           ("helper", "dies of SIGABRT at <store_panic from serve>"),
                           ("assert", "dies of SIGABRT at <serve> after assertion failed: zero > #"),
                           ("v1 raise", "dies of SIGSEGV at <apply_v1>"),
                           ("v1 abort", "dies of SIGABRT on SIGSEGV at <apply_v1>"),
                           ("v1 exit", "exits with status # on SIGSEGV at <apply_v1>"),
                           ("term abort", "dies of SIGABRT at <on_signal>")):
            with self.subTest(words):
                self.assertEqual(self.crash(words)["signature"].split(" on # ")[1], end)

    def test_a_shell_passes_the_crash_of_its_child_on(self):
        self.crash("v1")
        for key in "client", "check":
            self.scenario(**{key: "$OCTO_FILES/srv v2; exit $?"})
            self.assertRegex(self.run_seed()["signature"], f"'{key}' on # exits with status # on SIGSEGV at <apply_v2>$")
        self.scenario(check="$OCTO_FILES/srv v2; sleep 0.1; echo lost; exit 1")
        self.assertRegex(self.run_seed()["signature"], "status #: lost$")

    def test_without_symbols_it_has_the_offset(self):
        self.needs("strip")
        execute("strip", "-o", self.folder / "srv", BUILD / "tests/programs-crashes")
        (self.folder / "known").write_text(self.crash("v1")["signature"])
        self.assertRegex(self.crash("v2")["signature"], "at <srv@0x[0-9a-f]+>$")
        self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..1", "--known", "known", status=1)

    def test_the_report_has_the_stack_and_a_core_file(self):
        plain = self.crash("v1")
        text = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--keep", "kept", status=1).stdout
        self.assertRegex(text, r"n1 thread \d+ \(srv\) gets SIGSEGV\n +apply_v1 \(srv\)\n +serve \(srv\)\n")
        self.assertIn(plain["hash"], text)
        core = self.folder / re.search(r"core +(kept/n1\.srv\.\d+\.core)\n", text)[1]
        self.needs("gdb")
        shown = execute("gdb", "-batch", "-nx", "-iex", "set auto-solib-add off", self.folder / "srv", core).stdout
        self.assertRegex(shown, r"signal SIGSEGV.*\n#0 .*apply_v1")

    def test_a_plan_expects_its_function(self):
        self.crash("v1", "--record", "plan")
        plan = self.folder / "plan"
        text = plan.read_text()
        for site, differs in (" at <apply_v1>", False), ("", True), (" at <apply_v2>", True):
            plan.write_text(text.replace(" at <apply_v1>", site))
            self.assertEqual("the plan expects" in self.tool("octo-sim", "--replay", plan, status=1).stderr, differs)


class Exits(Case):
    def test_only_the_whole_signature_matches(self):
        self.scenario(node="echo a.RetryException: refused; sleep 0.5; echo '[FATAL] a gap'; exit 1", check="true")
        signature = f"{EXITS} after [FATAL] a gap"
        self.assertEqual(self.run_seed("--record", "plan")["signature"], signature)
        self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1, "--db", "db", status=1)
        plan = self.folder / "plan"
        for entry, status in (signature, 0), (EXITS, 1), (f"{EXITS} after a.RetryException: refused", 1):
            (self.folder / "known").write_text(entry)
            self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..1", "--known", "known", status=status)
            self.tool("octo-farm", "report", "--known", "known", "db", status=status)
            plan.write_text(re.sub("(?m)^expect .*", f"expect {entry}", plan.read_text()))
            self.assertEqual("the plan expects" in self.tool("octo-sim", "--replay", plan, status=1).stderr, status == 1)
        self.assertNotIn("fixed", self.tool("octo-sim", "--verify", "plan", status=1).stdout)

    def test_the_panic_of_a_check_is_named_without_the_folder_of_cargo(self):
        for folder, note in (
                ("/home/a/.cargo/registry/src/index/", "note: run with `RUST_BACKTRACE=1` environment variable to display a backtrace"),
                ("/opt/git/checkouts/", "note: Some details are omitted, run with `RUST_BACKTRACE=full` for a verbose backtrace.")):
            self.scenario(check=f"echo thread main panicked at {folder}kv-4.1/a.rs:2:9:; echo no page; echo '{note}'; exit 101")
            self.assertEqual(self.run_seed()["signature"],
                             "always: the command 'check' on # exits with status #: panicked at kv-#.#/a.rs:#:#: no page")

    def test_a_silent_exit_does_not_stand_for_all(self):
        self.scenario(node="exit 1", check="true")
        self.assertEqual(self.run_seed()["signature"], f"{EXITS} without a message")

    def test_a_refusal_is_blamed_only_by_the_fatal_line(self):
        call, file = "perl -e 'syscall 425, 0, 0'", "test -e /proc/self/pagemap"
        again = "mkdir ran 2>/dev/null && exec sleep 9"
        for node, verdict in ((f"{call}; echo cannot load typo.so", "broken"),
                              (f"{file}; echo typo.so: No such file or directory", "broken"),
                              (f"{call}; echo WARN no io_uring_setup; echo FATAL no log", "broken"),
                              (f"{call}; echo WARN no io_uring_setup; echo INFO ready", "broken"),
                              (f"{again}; {call}; echo WARN no io_uring_setup", "broken"),
                              (f"{call}; echo no ring: Function not implemented", "undecided"),
                              (f"{call}; sleep 0.6; echo FATAL io_uring_queue_init failed", "undecided"),
                              (f"{again}; {call}; echo io_uring_setup failed", "undecided")):
            with self.subTest(node):
                self.scenario(node=f"{node}; exit 1", check="true", time="3s", more="steps:\n  - at 1s restart n1\n")
                run = self.run_seed()
                self.assertEqual((run["verdict"], "not simulated" in run["why"]), (verdict, verdict == "undecided"))


class Descriptions(Case):
    BARE = f"{EXITS} after FATAL: cannot open: Failure"
    RESTARTS = "steps:\n  - at 200ms restart n1\n  - at 400ms pause n1 for 50ms\n  - at 600ms restart n1\n"

    def refuses(self, message, **more):
        """The node does not start a second time. The numbers and the key in its error depend on the run."""
        (self.folder / "node.sh").write_text(f"""mkdir ran 2>/dev/null && exec sleep 9
            key=$(date +%N | tr 0-9 g-p)
            echo "FATAL cannot open: Failure {{ key: \\"$key $key\\", message: \\"{message} at $(date +%N)\\" }}"
            exit 1""")
        self.scenario(node="exec sh $OCTO_FILES/node.sh", check="true", more=self.RESTARTS, **more)

    def stalls(self, exception):
        """A thread survives the first incarnation's error. In the second, one dies, and the node answers no more."""
        (self.folder / "node.sh").write_text(f"""throw() {{ echo "Exception in thread \\"io-$$\\" $1"; echo ' at a.B'; }}
            if mkdir ran 2>/dev/null; then throw a.HarmlessException; else throw "{exception}"; fi
            exec sleep 99""")
        self.scenario(node="exec sh $OCTO_FILES/node.sh", more=self.RESTARTS, recovery="1s",
                      client="echo '0 :invoke :write 1'; echo '0 :ok :write 1'; exec sleep 99", clients=1)

    def minimized(self):
        """Returns the signature of a run, which its minimized plan keeps although it has lost two of three faults."""
        signature = self.run_seed()["signature"]
        self.tool("octo-min", "--scenario", "test.yaml", "--seed", 1, "-o", "bug.plan", status=0)
        text = (self.folder / "bug.plan").read_text()
        self.assertIn(f"\nexpect {signature}\n", text)
        self.assertEqual(len(re.findall(r"(?m)^(?:step|pause|crash|restart|kill)\b", text)), 1, text)
        self.assertEqual(json.loads(self.tool("octo-sim", "--replay", "bug.plan", "--json").stdout)["signature"], signature)
        return signature

    def assert_bare_form_matches(self, bare, signature):
        """`bare` is the signature of bug.plan without its description."""
        runs, plan = ("--scenario", "test.yaml", "--seeds", "1..1"), self.folder / "bug.plan"
        self.tool("octo-farm", *runs, "--jobs", 1, "--db", "db", status=1)
        plan.write_text(plan.read_text().replace(signature, bare))
        self.assertNotIn("the plan expects", self.tool("octo-sim", "--replay", plan, status=1).stderr)
        self.assertIn("still fails", self.tool("octo-sim", "--verify", plan, status=1).stdout)
        for entry, status in ((bare, 0), (f"*{bare[-12:]}", 0), (f"{bare}; scenario test; faults *", 0), (signature, 0),
                              (f"{bare}; faults none", 1), (f"{bare} {{another}}", 1)):
            with self.subTest(entry):
                (self.folder / "known").write_text(entry)
                self.tool("octo-sim", *runs, "--known", "known", status=status)
                text = self.tool("octo-farm", "report", "--known", "known", "db", status=status).stdout
                self.assertEqual("unused" in text, status == 1, text)
        for stored, is_new in (bare, False), (f"{bare} {{another}}", True):
            start = f"octo-plan 2\nscenario test.yaml\nexpect {stored}\n" if is_new else plan.read_text()
            (self.folder / "a.plan").write_text(f"{start}\ncrash by=n1 time=900ms fault=kill down=10ms\n")
            (self.folder / "known").write_text("avoid a.plan; scenario test")
            self.tool("octo-farm", "report", "--known", "known", "db", status=int(is_new))
            shutil.copy(self.folder / "db", self.folder / "old")
            with contextlib.closing(sqlite3.connect(self.folder / "old")) as old, old:
                old.execute("UPDATE run SET signature=?", (stored,))
            text = self.tool("octo-farm", "report", "--baseline", "old", "db").stdout
            self.assertEqual(f"{signature} [new]" in text, is_new, text)
            self.assertEqual("did not recur" in text, is_new, text)

    def test_an_error_in_braces(self):
        self.refuses("a torn page")
        signature = self.minimized()
        self.assertEqual(signature, f"{self.BARE} {{a torn page at #}}")
        self.refuses("no root")
        text = self.tool("octo-sim", "--verify", "bug.plan").stdout
        self.assertNotIn("still fails", text)
        self.assertIn(f"{self.BARE} {{no root at #}}", text)
        self.refuses("a torn page")
        self.assert_bare_form_matches(self.BARE, signature)

    def test_the_uncaught_exception_of_a_stall(self):
        bare = "liveness: no operation succeeds after healing"
        self.stalls("a.LogException: entry $(date +%N) is missing")
        self.assertRegex(self.run_seed()["why"], r"; n1 has an uncaught exception at \d+ ms: a.LogException: entry \d+ is")
        signature = self.minimized()
        self.assertEqual(signature, f"{bare} {{a.LogException: entry # is missing}}")
        self.assert_bare_form_matches(bare, signature)
        self.stalls("java.lang.NullPointerException")
        self.assertEqual(self.run_seed()["signature"], f"{bare} {{java.lang.NullPointerException}}")

    def test_only_a_node_that_does_not_serve_is_blamed(self):
        """Both nodes lose a thread of Python, but n1 goes on to serve."""
        self.needs("python3")
        (self.folder / "node.py").write_text("""import os, socket, threading, time
server = socket.create_server(("", 7))
def fail():
    time.sleep(0.5)
    raise (AssertionError("harmless") if socket.gethostname() == "n1" else ValueError(f"no entry {os.getpid()}"))
thread = threading.Thread(target=fail)
thread.start()
while thread.is_alive() or socket.gethostname() == "n1":
    server.accept()[0].sendall(b"\\n")
server.close()
time.sleep(99)
""")
        (self.folder / "client.py").write_text("""import json, socket, sys
for op in map(json.loads, sys.stdin):
    try:
        answer = "ok" if socket.create_connection((op["node"], 7)).recv(1) else "fail"
    except OSError:
        answer = "fail"
    print(json.dumps({"type": answer, "value": None}), flush=True)
""")
        self.scenario(nodes=2, node="exec python3 -S $OCTO_FILES/node.py", invoke="python3 -S $OCTO_FILES/client.py",
                      workload="register", load="20/s", recovery="1s", clients=2,
                      more="steps:\n  - at 300ms pause n1 for 10ms\noracles:\n  linearizable: off\n")
        self.assertEqual(self.run_seed()["signature"],
                         "liveness: fewer nodes serve after healing than before the faults {ValueError: no entry #}")

    def test_only_an_unhealthy_service_is_blamed(self):
        throws = "echo Exception in thread io a.{}; exec sleep 999".format
        (self.folder / "test.yaml").write_text(json.dumps({
            "edition": 2, "mix": "none", "programs": {"time": "1s", "recovery": "2s"}, "steps": ["at 200ms restart n2"],
            "roles": {"web": {"node": throws("HarmlessError"), "health": "true"},
                      "worker": {"node": f"mkdir ran && exec sleep 999; touch stuck; {throws('QueueError')}",
                                 "health": "test ! -e stuck"}}}))
        self.assertEqual(self.run_seed()["signature"],
                         "liveness: the service on # is not healthy after healing {a.QueueError}")


class Known(Case):
    LOST = "echo octo: violated lost"

    def farm(self, *words, seeds="1..2", status):
        return self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", seeds, "--jobs", 1, *words, status=status)

    def restarts(self):
        self.scenario(node=f"mkdir ran || {self.LOST}; exec sleep 9", check="true",
                      more="steps:\n  - at 200ms restart n1\n")

    def statuses(self):
        """Returns those of a farm, a range and a folder of plans."""
        (self.folder / "plans").mkdir(exist_ok=True)
        self.run_seed("--record", "plans/a.plan")
        runs = "--scenario", "test.yaml", "--seeds", "1..1"
        return {self.tool(*words, "--known", "known").returncode for words in (
            ("octo-farm", *runs, "--jobs", 1), ("octo-sim", *runs), ("octo-sim", "--replay", "plans"))}

    def test_the_offered_entry_covers_no_other_scenario_or_fault(self):
        self.restarts()
        text = self.farm("--ndjson", "json", "--markdown", "md", "--html", "html", status=1).stdout
        entry = re.search("entry for --known: (.*)", text)[1]
        self.assertRegex(entry, "^always: lost; scenario test; faults [a-z-]+$")
        for name in "json", "md", "html":
            self.assertIn(entry, (self.folder / name).read_text())
        self.assertIn(entry, self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", "1..2", "--keep-going").stdout)
        (self.folder / "known").write_text(entry)
        self.assertEqual(self.statuses(), {0})
        path = self.folder / "test.yaml"
        path.write_text(path.read_text().replace("name: test", "name: other"))
        self.assertEqual(self.statuses(), {1})
        self.scenario(node=self.LOST, check="true")
        self.assertEqual(self.statuses(), {1})

    def test_an_unlisted_run_stands_for_its_group(self):
        self.restarts()
        (self.folder / "a.yaml").write_text((self.folder / "test.yaml").read_text().replace("name: test", "name: a"))
        self.scenario(node=self.LOST, check="true")
        self.farm("--scenario", "a.yaml", "--db", "db", status=1)
        for limits, first in (("scenario a", "test"), ("scenario b, t*", "a"), ("faults none", "a"), ("faults *", "test"),
                              ("faults *, none; scenario a", "test")):
            (self.folder / "known").write_text(f"always: * ; {limits}")
            text = self.tool("octo-farm", "report", "--known", "known", "db", status=1).stdout
            self.assertIn(f"4 x always: lost [new]\n    first: {first} seed 1:", text)
            self.assertIn(f"--known: always: lost; scenario {first};", text)
            self.assertIn("known failures: 2 of 4", text)
            self.assertNotIn("unused", text)
        (self.folder / "known").write_text("always: lost; n1 reports it\nalways: lost;")
        self.assertEqual(self.tool("octo-farm", "report", "--known", "known", "db", status=1).stdout.count("unused"), 2)
        (self.folder / "known").write_text("\nalways: lost; faults kil")
        self.assertRegex(self.farm("--known", "known", status=2).stderr, "known:2: .*'kil'")

    def test_a_rise_is_reported(self):
        self.scenario(node=self.LOST, check="true")
        (self.folder / "known").write_text("always: lost; scenario test")
        self.farm("--db", "db", seeds="1..10", status=1)
        for failed, runs, risen in (1, 10, True), (0, 10, True), (4, 10, False), (0, 1, False):
            shutil.copy(self.folder / "db", self.folder / "old")
            old = sqlite3.connect(self.folder / "old")
            old.executescript(f"UPDATE run SET verdict='ok', signature=NULL WHERE seed>{failed};"
                              f"DELETE FROM run WHERE seed>{runs}")
            old.close()
            done = self.tool("octo-farm", "report", "--known", "known", "--baseline", "old", "-q", "--ndjson", "-", "db",
                             status=0)
            for text in done.stderr, json.loads(done.stdout.splitlines()[-1])["warnings"]:
                self.assertEqual(f"10 of 10 runs of test against {failed} of {runs}: always: lost" in text, risen, text)


if __name__ == "__main__":
    unittest.main()
