#!/usr/bin/env python3
"""Where stuck programs wait, in reports, stories and --stacks.

usage: test_stacks.py BUILD [CASE]...

Languages is for the long stage `debugging`. It needs Go, a JDK and Node.js. OCTO_PYTHONS and OCTO_JAVAS
may list more interpreters and JVMs.
"""
import itertools
import json
import os
import re
import shutil
import unittest

from scenario import HERE, Case, execute

PYTHON = "/usr/bin/python3"
# A server of a register, or with no argument its client, whose `lost` runs after a timeout.
REGISTER = """import json, socket, sys, threading
peer = socket.socket(type=socket.SOCK_DGRAM)
def give_back():
    threading.Event().wait()
def borrow():
    threading.Event().wait(0.3)
def serve(values):
    peer.bind(("0.0.0.0", 7000))
    while True:
        text, sender = peer.recvfrom(999)
        op = json.loads(text)
        if op["f"] == "write":
            values[op["key"]] = op["value"]
        peer.sendto(json.dumps({"type": "ok", "value": values.get(op["key"])}).encode(), sender)
def ask(served=False, broken=False):
    peer.settimeout(0.5)
    for line in sys.stdin:
        try:
            if broken:
                globals()[sys.argv[1]]()
                raise OSError
            peer.sendto(line.encode(), ("n1", 7000))
            print(peer.recv(999).decode(), flush=True)
            served = True
        except OSError:
            broken = served
            print('{"type":"info"}', flush=True)
serve({}) if sys.argv[1] == "serve" else ask()
"""


class Stacks(Case):
    def stacks(self, *words, **how):
        """Returns the report's stacks, with T for the ID of each thread and goroutine."""
        report = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, *words, status=1, **how).stdout
        found = re.search(r"(?m)^  stacks .*\n((    .*\n)+)", report)
        self.assertTrue(found, report)
        return re.sub(r"(thread|goroutine) \d+ of", r"\1 T of", found[1])

    def hangs(self, command):
        self.scenario(check=f"{command}; exit 1", recovery="2s")

    def lines(self, source):
        """Returns the place of each comment of one word."""
        text = (HERE / "debugged" / source).read_text().splitlines()
        return {line.split()[-1]: f"{source}:{number}" for number, line in enumerate(text, 1)
                if re.search(r" (#|//) \w+$", line)}

    def assert_looking_changes_nothing(self):
        runs = [self.run_seed("--memory-hash", env=env) for env in ({}, {"OCTO_STACKS_ALWAYS": "1"})]
        self.assertEqual(*[(run["hash"], run["events"], run["memory_hash"]) for run in runs])

    def assert_reads(self, python):
        shutil.copy(HERE / "debugged/stuck.py", self.folder)
        self.hangs(f"{python} -S $OCTO_FILES/stuck.py")
        at = self.lines("stuck.py")
        stacks = re.sub(r"\b(Event|Reply)\.| of python\S* on c1", "", self.stacks())
        self.assertEqual(sorted(re.findall(r"    \S.*\n(?:      .*\n)*", stacks)), sorted([
            f"    3 threads wait for a lock, without a timeout\n      borrow at {at['lock']}\n      work at {at['work']}\n",
            f"    2 tasks wait in wait\n      drain at {at['event']}\n",
            f"    a task waits for a future\n      __await__ at {at['future']}\n      connection at {at['connect']}\n"
            f"      query at {at['query']}\n",
            f"    a task waits for a future\n      main at {at['gather']}\n",
            f"    thread T waits in poll, with a timeout\n      r?ceive at {at['socket']}\n"]))


class Python(Stacks):
    def register(self, lost):
        (self.folder / "app.py").write_text(REGISTER)
        self.scenario(node=f"exec {PYTHON} -S $OCTO_FILES/app.py serve", workload="register", functions="read, write",
                      invoke=f"{PYTHON} -S $OCTO_FILES/app.py {lost}", clients=1, time="3s", recovery="3s",
                      more="network: {latency: 50ms}\nsteps:\n  - at 1s pause n1 for 1500ms\n", **{"client-recovery": "on"})

    def test_threads_and_tasks_without_the_shell_and_idle_threads(self):
        self.assert_reads(PYTHON)
        self.assert_looking_changes_nothing()
        everything = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--stacks", status=1).stdout
        self.assertRegex(everything, r"Python in thread \d+\n    _worker at /usr/lib/.*/thread.py:\d+\n")
        self.assertRegex(everything, r"task \d waits\n    Event.wait at /usr/lib/.*\n    drain at /octo/files/stuck.py")

    def test_a_client_that_hangs_in_the_report_and_the_story(self):
        self.register("give_back")
        wanted = ("    thread T of python3 on c1 waits in Event.wait, without a timeout\n"
                  "      give_back at app.py:4\n      ask at app.py:20\n      <module> at app.py:28\n")
        self.assertEqual(self.stacks("--trace", "trace"), wanted)
        story = self.tool("octo-view", "--story", "-", "trace", status=0).stdout
        self.assertIn(wanted, re.sub(r"thread \d+ of", "thread T of", story))
        self.assertIn("Look at: give_back at app.py:4, where thread ", story)
        self.assert_looking_changes_nothing()

    def test_a_client_that_does_not_recover_is_shown_during_an_attempt(self):
        self.register("borrow")
        self.assertIn("a client does not recover", self.run_seed()["why"])
        self.assertRegex(self.stacks(), r"^.* on c1 waits in Event.wait, with a timeout\n      borrow at app.py:6\n")

    def test_nodes_that_stop_serving_share_a_stack(self):
        (self.folder / "node.py").write_text("import time\ndef retry():\n    while True:\n        time.sleep(1)\nretry()\n")
        self.scenario(nodes=2, node=f"{PYTHON} -S $OCTO_FILES/node.py; exit 1", clients=1, recovery="1s",
                      client="echo 0 :invoke :read nil; sleep 99")
        self.assertIn("    2 threads of python3 on n1 and n2 wait in clock_nanosleep\n      retry at node.py:4\n",
                      self.stacks())

    def test_a_node_that_stops_serving_under_availability(self):
        (self.folder / "node.py").write_text("import threading\ndef commit():\n    threading.Event().wait()\ncommit()\n")
        self.scenario(nodes=3, node=f"exec {PYTHON} -S $OCTO_FILES/node.py", clients=1, time="3s", availability="1s",
                      client="echo 0 :invoke :read nil; sleep 0.1; echo 0 :ok :read nil; "
                             "echo 0 :invoke :read nil; sleep 2; echo 0 :ok :read nil")
        self.assertEqual(self.run_seed()["property"], "availability")
        self.assertIn("    3 threads of python3 on n1, n2 and n3 wait in Event.wait, without a timeout\n"
                      "      commit at node.py:3\n", self.stacks())

    def stall(self, node):
        """Returns the report and the story of a node that never serves."""
        (self.folder / "node.py").write_text("import sys, threading, time\n" + node)
        self.scenario(node=f"exec {PYTHON} -Su $OCTO_FILES/node.py", clients=1, time="3s", recovery="3s",
                      client="echo 0 :invoke :read nil; sleep 99")
        report = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--trace", "trace", status=1).stdout
        return report, self.tool("octo-view", "--story", "-", "trace", status=0).stdout

    def test_the_last_error_of_a_stuck_node_precedes_the_stacks(self):
        java = "ERROR cannot sync", "java.io.EOFException", "\tat java.base/java.io.In.read(In.java:1)", "\tat a.Peer.follow(Peer.java:2)"
        for lines, kind, words in (
                (["ERROR old", "ERROR no journal", "WARN slow", "ERROR connection refused", "INFO idle"], "error", ": [^\n]*no journal"),
                (java, "error", r", in Peer.follow\(Peer.java:2\): [^\n]*cannot sync: java.io.EOFException"),
                (["Traceback (most recent call last):", '  File "a.py", line 1, in run', '  File "a.py", line 2, in get', "KeyError: 7"],
                 "error", ', in "a.py", line 2, in get: KeyError: 7'),
                (["7:M 02 Jan 2024 15:04:05.001 # State changed: fail"], "warning", ": [^\n]*State changed: fail"),
                (["WARN cannot vote", "java.net.ConnectException: refused"], "error of a connection", ": [^\n]*refused"),
                ([], None, None)):
            with self.subTest(lines):
                report, story = self.stall(f"print('WARN no password'); time.sleep(2); print(*{lines!r}, sep='\\n'); time.sleep(99)")
                wanted = rf"n1's last {kind}, at \d+ ms{words}\n"
                self.assertEqual(len(re.findall("(?m)^  log ", report)), kind is not None, report)
                if kind:
                    self.assertRegex(report, rf"  log +{wanted}  faults .*\n  stacks ")
                    self.assertRegex(story, rf"  log: {wanted}  stacks: ")
                self.assertEqual("Look at: n1's last" in story, kind in ("error", "warning"), story)

    def test_an_idle_thread_is_shown_if_it_waits_for_unusually_long(self):
        for last, shown in (0.05, False), (3600, True):
            report, story = self.stall("import select\ndef tick(seconds):\n    select.epoll().poll(seconds)\n"
                                       f"for _ in range(5):\n    tick(0.05)\nwhile True:\n    tick({last})\n")
            self.assertRegex(report, "on n1 waits in epoll_wait, with an unusually long timeout\n      tick at node.py:4\n" if shown
                             else "on n1 is idle")
            self.assertEqual("Look at: tick at node.py:4" in story, shown)

    def test_many_stacks_are_cut_and_the_hint_shows_them(self):
        (self.folder / "many.py").write_text("import threading\n" + "".join(
            f"def f{i}(): threading.Event().wait()\nthreading.Thread(target=f{i}).start()\n" for i in range(20)))
        self.hangs(f"{PYTHON} -S $OCTO_FILES/many.py")
        stacks = self.stacks()
        hint = re.search(r"and 8 more; (--until \d+ms --stacks) prints all\n$", stacks)
        self.assertTrue(hint, stacks)
        self.assertIn("f19 at", self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, *hint[1].split()).stdout)


class Native(Stacks):
    def test_an_idle_server_gets_one_line(self):
        self.needs("redis-server")
        self.scenario(node="exec redis-server", clients=1, recovery="1s", client="echo 0 :invoke :read nil; sleep 99")
        self.assertRegex(self.stacks(),
                         r"^.* of sleep on c1 waits in .*\n.*\n.* on n1 is idle, waiting in epoll_wait\n$")


class Languages(Stacks):
    def test_other_pythons(self):
        for python in os.environ.get("OCTO_PYTHONS", "python3").split():
            with self.subTest(python):
                self.assert_reads(execute(python, "-c", "import sys; print(sys.executable)", status=0).stdout.strip())

    def test_goroutines(self):
        at = self.lines("stuck.go")
        for flags in [], ["-ldflags=-s -w", "-buildmode=pie", "-trimpath"]:
            with self.subTest(flags):
                execute("go", "build", *flags, "-o", "stuck", HERE / "debugged/stuck.go", cwd=self.folder, status=0,
                        timeout=None)
                self.hangs("$OCTO_FILES/stuck")
                self.assertEqual(re.sub(r" at \S*/", " at ", self.stacks()), (
                    "    3 goroutines of stuck on c1 wait in sync.(*Mutex).Lock\n"
                    f"      main.(*pool).borrow at {at['lock']}\n      main.work at {at['work']}\n"
                    f"    goroutine T of stuck on c1 waits to send on a channel\n      main.giveBack at {at['send']}\n"
                    f"    goroutine T of stuck on c1 waits in time.Sleep\n      main.main at {at['sleep']}\n"))
                self.assert_looking_changes_nothing()

    def javas(self):
        execute("javac", "--release", 17, "-d", self.folder, HERE / "debugged/Stuck.java", status=0, timeout=None)
        return [f"{java} -cp $OCTO_FILES" for java in ["java", *os.environ.get("OCTO_JAVAS", "").split()]]

    def test_threads_of_java_in_the_interpreter_and_in_compiled_code(self):
        at = self.lines("Stuck.java")
        inlines = "-Xcomp -XX:CompileCommand=quiet -XX:CompileCommand=compileonly,Stuck*::*"
        for java, flags in itertools.product(self.javas(), ["-Xint", "-Xbatch", f"{inlines} -XX:TieredStopAtLevel=1"]):
            with self.subTest(java=java, flags=flags):
                self.hangs(f"{java} {flags} Stuck wait")
                self.assertEqual(re.sub(r"main\$\d|(?:(?<=for a lock)|(?<=sleep)), .*", "", self.stacks()), (
                    "    3 threads of java on c1 wait in ReentrantLock.lock, without a timeout\n"
                    f"      Stuck.borrow at {at['lock']}\n      Stuck.work at {at['work']}\n      Stuck.lambda$ at {at['lambda']}\n"
                    f"    thread T of java on c1 waits for a lock\n      Stuck$Table.count at {at['monitor']}\n"
                    f"      Stuck$Table.<clinit> at {at['rows']}\n      Stuck.query at {at['query']}\n"
                    f"    thread T of java on c1 waits in Thread.sleep\n      Stuck.main at {at['sleep']}\n"))
        self.assert_looking_changes_nothing()
        everything = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--stacks", status=1).stdout
        self.assertRegex(everything, r"Java in thread \d+\n(    .*\n)*    ThreadPoolExecutor.getTask at java/util/")

    def test_a_thread_of_java_that_spins(self):
        for java in self.javas():
            self.hangs(f"{java} Stuck spin")
            report = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=4, env={"OCTO_COMPUTE_SECONDS": "2"}).stdout
            self.assertRegex(report, r"of java on c1 (spin|run)s\n      Stuck.spin\b.*\n      Stuck.main at ")

    def test_the_story_of_a_lost_write_names_the_methods_of_java(self):
        at = self.lines("Stuck.java")
        (self.folder / "lost.plan").write_text("octo-plan 2\nscenario test.yaml\nbase calm\nquiet-ns 3000000000\n"
                                               "crash by=n1 time=2s fault=power-loss down=100ms\n")
        for java in self.javas():
            self.scenario(node=f"[ -e ran ] && [ ! -s journal ] && echo octo: violated journal is empty; : >ran; : >>journal; sync; "
                               f"{java} Stuck save; exec sleep 99", check="true", time="3s", more="faults:\n  power-loss: on\n")
            runs = [json.loads(self.tool("octo-sim", "--replay", "lost.plan", "--json", "--memory-hash", *words).stdout)
                    for words in ([], ["--trace", "trace"])]
            self.assertEqual(*[(run["hash"], run["events"], run["memory_hash"]) for run in runs])
            self.assertRegex(self.tool("octo-view", "trace", "--story", "-", status=0).stdout,
                             f"Look at: where n1 .*journal .* in Stuck.save at {at['write']}, called from Stuck.main at {at['save']}")

    def test_node_gets_one_line(self):
        self.hangs("node -e 'setTimeout(() => {}, 1e6)'")
        self.assertRegex(self.stacks(), r"^    \S+ on c1: Octo cannot read .* of Node.js\n$")


if __name__ == "__main__":
    unittest.main()
