#!/usr/bin/env python3
"""--until, --exec, --stacks and --gdb, with a real gdb.

usage: test_debugging.py BUILD [CASE]...

Languages and Etcd are for the long stage `debugging`. They need Go, Rust, delve and a JDK.
"""
import json
import os
import re
import resource
import shutil
import signal
import subprocess
import unittest

from layouts import ImageCase, Layout, entry, host_files, layer
from scenario import BUILD, EXAMPLES, HERE, TOOLS, Case, execute
from test_bundles import install

SEED = ("--scenario", "test.yaml", "--seed", 1)
OPENED = 'n1 prints "opened the"'
COUNTER = "i=0; while :; do i=$((i + 1)); echo $i >new; mv new count; echo tick $i; sleep 0.2; done"


def batch(*commands):
    return ["--", "-nx", "-batch", *(word for command in commands for word in ("-ex", command))]


class Debugging(Case):
    source = "ledger.c"
    program = "octo-sim"

    def ledger(self, node="exec $OCTO_FILES/ledger", **programs):
        if self.source == "ledger.c":
            shutil.copy(BUILD / "tests/programs-ledger", self.folder / "ledger")
        self.scenario(node=node, check="exit 0", **{"time": "3s", **programs})

    def line(self, word):
        text = (HERE / "debugged" / self.source).read_text()
        return f"{self.source}:{len(text[:text.index(f'/* {word} */')].splitlines())}"

    def sim(self, *words, run=SEED, status=0, **how):
        """Returns both outputs."""
        self.needs("gdb")
        done = self.tool(self.program, *run, *words, status=status, **how)
        self.assertNotIn("a copy has failed", done.stderr)
        return done.stdout + done.stderr

    def gdb(self, until, *commands, words=(), process="n1", **how):
        return self.sim("-q", "--until", until, *words, "--gdb", process, *batch(*commands),
                        **{"status": int(until == "failure"), **how})

    def assert_in_order(self, text, *parts):
        rest = text
        for part in parts:
            found = re.search(part, rest)
            self.assertTrue(found, f"{part} is missing or out of order in:\n{text}")
            rest = rest[found.end():]

    def assert_finds_guilty_line(self, variable="ledger.limit", first=(), **how):
        text = self.gdb("failure", *first, f"watch -l {variable}", "reverse-continue", "bt 2", **how)
        self.assert_in_order(text, "Old value = -37\nNew value = 1000", rf"#0 .*book .*{self.line('guilty')}\n",
                             rf"#1 .*clerk .*{self.line('call')}\n")


class Until(Debugging):
    def test_an_event_or_a_line_stops_inside_its_call(self):
        self.ledger()
        whole = self.sim("--trace", "-", "--calls", "-q", status=1).splitlines()
        event = next(line.split()[0] for line in whole if "opened the ledger" in line)
        for number, until in enumerate([event, OPENED, "when any node prints open for the 2nd time"]):
            run = self.run_seed("--until", until, "--trace", "trace", "--calls", status=0)
            self.assertEqual((run["events"], run["complete"]), (int(event), False))
            calls = [line for line in (self.folder / "trace").read_text().splitlines() if " call " in line]
            self.assertEqual(calls, [line for line in whole if " call " in line and int(line.split()[0]) <= int(event)])
            self.sim("--until", until, "--dump", 1, "--keep", f"kept{number}")
            core, = self.folder.glob(f"kept{number}/*.core")
            self.assertIn("$1 = 2", execute("gdb", *batch("print 'ledger.c'::step")[1:], self.folder / "ledger", core).stdout)

    def test_times_and_file_operations(self):
        self.scenario(node=COUNTER, check="exit 0")
        for until, files in [("before n1 renames new for the 2nd time", {"count": "1\n", "new": "2\n"}),
                             ("n1 renames new for the 2nd time", {"count": "2\n"}),
                             ("300ms after n1 prints tick", {"count": "2\n"}), ("0.55s", {"count": "3\n"})]:
            self.sim("--until", until, "--keep", "kept")
            self.assertEqual({path.name: path.read_text() for path in (self.folder / "kept/n1").iterdir()}, files, until)
            shutil.rmtree(self.folder / "kept")

    def anomaly(self, model, before, after):
        """The client prints some lines of a history at the node's third tick, and the others at its sixth."""
        first, second = ("".join(f"echo '{line}'; sleep 0.001; " for line in lines) for lines in (before, after))
        self.scenario(node=COUNTER.replace("while :", "while [ $i != 6 ]") + "; exec sleep 1000", clients=1, model=model,
                      time="1500ms", client=f"sleep 0.45; {first}sleep 0.6; {second}exec sleep 1000")

    def test_an_anomaly_stops_where_the_wrong_operation_completes(self):
        for model, before, after in [
                ("cas-register", ["1 :invoke :write 2", "0 :invoke :read nil", "0 :ok :read 7"], ["1 :ok :write 2"]),
                ("list-append", ["1 :invoke :txn [[:append 1 7]]", "0 :invoke :txn [[:r 1 nil]]", "0 :ok :txn [[:r 1 [7]]]"],
                 ["1 :fail :txn [[:append 1 7]]"])]:
            self.anomaly(model, before, after)
            text = self.sim("--until", "failure", "--stacks", "--exec", "n1: cat count", status=1)
            self.assert_in_order(text, f"trace hash {self.run_seed()['hash']}", r"c1 process .*\n.*stopped here", "cat count\n3\n",
                                 r"the stop is event \d+ at 0\.[45]\d+s")

    def test_files_are_kept_as_they_were_at_an_anomaly(self):
        self.anomaly("cas-register", ["0 :invoke :read nil", "0 :ok :read 7"], ["0 :invoke :write 2", "0 :ok :write 2"])
        self.sim("--until", "failure", "--dump", 1, "--keep", "kept", "--history", "history", status=1)
        self.assertEqual([(self.folder / "kept" / name).read_text() for name in ("n1/count", "n1.log")],
                         ["3\n", "tick 1\ntick 2\ntick 3\n"])
        self.assertEqual(len(list(self.folder.glob("kept/n1.sleep.*.core"))), 1)
        self.assertIn(":write", (self.folder / "history").read_text())

    def test_a_time_stops_octos_own_nodes(self):
        def trace(*words):
            lines = self.tool("octo-sim", "--seed", 1, "--ops", 20, "--trace", "-", *words, status=0).stdout.splitlines()
            return [line for line in lines if not re.search(" (counts|run|verdict) ", line)]
        whole = trace("--until", "failure")
        middle = int(float(whole[len(whole) // 2].split()[1]))
        self.assertEqual(trace("--until", f"{middle}us"), [line for line in whole if float(line.split()[1]) <= middle])

    def test_a_stop_that_never_comes(self):
        self.scenario(check="exit 0")
        self.assertIn("has ended without it", self.sim("--until", "n1 prints never", status=2))
        self.assertIn("nothing to look at", self.sim("--until", "1h", "--stacks", status=2))
        self.assertIn("nothing to look at", self.sim("--until", "failure", "--stacks"))

    def test_bad_usage(self):
        self.scenario(check="exit 0")
        for words, why in [(["--until", "n2 starts"], "needs a node"), (["--until", "n1 prints a b"], "needs quotes"),
                           (["--exec", "ls"], "n1: ls -l"), (["--exec", "n1:"], "n1: ls -l"),
                           (["--exec", "n1: ls"] * 17, "at most 16"), (["--gdb", "n2"], "one node"),
                           (["--gdb", "n1:java"], r"it has \d+ \(sleep\)"), (["--stacks", "--pack", "x"], "--pack"),
                           (["--", "-batch"], "unexpected argument")]:
            self.assertRegex(self.sim(*words, status=2), why)
        self.assertIn("host: programs", self.sim("--stacks", run=("--seed", 1), status=2))
        self.assertIn("cannot find 'lost'", self.sim("--gdb", "n1", env={"OCTO_GDB": "lost"}, status=2))
        self.assertIn("before it connected", self.sim("--gdb", "n1", "--", "--no-such-flag", status=2))


class Commands(Debugging):
    def test_each_has_its_own_copy_in_which_programs_go_on(self):
        self.scenario(nodes=2, node=COUNTER, check="exit 0")
        stop = ("--until", 'n2 prints "tick 2"')
        done = self.tool("octo-sim", *SEED, *stop, "--json", "--exec", "n2: cat count; : >mine; sleep 1.1; cat count",
                         "--exec", "n2: ls; echo octo: violated $OCTO_NODE; exit 3", status=0)
        self.assertEqual(re.split(r"\nn2\$ .*\n", done.stderr), ["", "2\n7\n", "count\nocto: violated 2\n(exit status 3)\n"])
        self.assertEqual(json.loads(done.stdout)["hash"], self.run_seed(*stop)["hash"])

    def test_nodes_that_are_paused_or_down(self):
        self.scenario(nodes=3, node="echo data >file; sync; exec sleep 1000", check="exit 0", time="200s", more=(
            "steps:\n  - at 100ms pause n1 for 100s\n  - at 100ms kill n2\n  - at 100ms power off n3\n"))
        text = self.sim("--until", "1s", "--stacks", *(word for n in (1, 2, 3) for word in ("--exec", f"n{n}: cat file")))
        self.assert_in_order(text, "n2 has no process", *(rf"\({state}\)\$ cat file\ndata\n" for state in ("paused", "down", "down")))
        self.assertIn("n2 has no process", self.sim("--until", "1s", "--gdb", "n2", status=2))

    def test_after_a_failure_and_at_the_limits(self):
        self.scenario(check="exit 1")
        self.assertIn("\nalive\n", self.sim("--exec", "n1: kill -0 100 && echo alive", status=1))
        self.assertIn("not ended after 60 s", self.sim("--exec", "n1: sleep 61", status=2))
        self.assertRegex(self.sim("--exec", "n1: no-such-tool", status=2), "cannot run 'no-such-tool' on n1: .*not found")

    def test_stacks_have_lines_and_inlined_functions(self):
        self.ledger(node="$OCTO_FILES/ledger; exit $?")
        self.assert_in_order(self.sim("--until", OPENED, "--stacks"), "waits in wait4", "/octo/files/ledger", "stopped here",
                             rf"announce \(inlined\) at .*{self.line('print')}\n +main \(ledger\) at .*{self.line('opened')}")
        self.assertRegex(self.sim("--until", "100ms", "--stacks"),
                         r"thread (\d+) .*\n(    .*\n)*    clerk \(ledger\) at .*\n(    .*\n)*.*; the same stack as thread \1\n(?!    )")
        self.assert_in_order(self.sim("--stacks", status=1), "abort", self.line("check"))

    def test_the_failure_is_the_child_whose_status_a_shell_passes_on(self):
        self.scenario(node="cat missing; exit $?", check="exit 0")
        self.assertRegex(self.sim("--stacks", status=1), r"\(cat\) runs; the run has stopped here")

    def test_the_failure_is_the_panic_before_an_exit(self):
        self.scenario(node="sleep 9 & echo 'panic: lost'; kill $!; wait; exit 2", check="exit 0")
        self.assertIn("n1 process 101", self.sim("--stacks", status=1))


class Gdb(Debugging):
    def test_a_watchpoint_goes_back_to_the_guilty_line(self):
        self.ledger()
        self.assert_finds_guilty_line()
        self.assert_finds_guilty_line(words=["--no-checkpoints"])

    def test_breakpoints_steps_and_refused_writes_leave_the_hash(self):
        self.ledger()
        text = self.gdb(OPENED, "break book if turn == 36", "continue", "info threads", "next", "print slot",
                        "set var ledger.limit = 5", "set $rbx = 5", "print ledger.limit", "finish", "delete",
                        "watch ledger.entries", "continue", "delete", "break book if turn == 150", "continue",
                        "condition 3 turn % 50 == 20", "reverse-continue", "reverse-continue", "reverse-finish", "step",
                        "delete", "continue", "continue")
        self.assert_in_order(text, "turn=36", '"ledger" .waits for thread', '"<clerk>"', '"<clerk>"', r"\$1 = 4\n",
                             r"\$2 = 1000\n", "Value returned", "New value = {", "turn=150", "turn=120", "turn=70",
                             self.line("call"), "turn=70", "SIGABRT", "No more reverse-execution history",
                             "is refused", "Could not write registers", f"trace hash {self.run_seed()['hash']}")

    def test_every_hit_is_seen_once_among_preemptions(self):
        self.ledger(node="exec $OCTO_FILES/ledger correct")
        for seed in self.seeds_until("preemptions"):
            run = self.run_seed("--trace", "trace", seed=seed)
            if (self.folder / "trace").read_text().count("is preempted for") >= 5:
                break
        text = self.gdb(OPENED, "break book", "break pthread_mutex_unlock if $rdi == (long)&'ledger.c'::lock", "watch booked",
                        *(f"ignore {number} 1000" for number in (1, 2, 3)), "continue", "info breakpoints",
                        run=(*SEED[:-1], seed))
        self.assertEqual(re.findall(r"already hit (\d+) time", text), ["200"] * 3, text)
        self.assertIn(f"trace hash {run['hash']}", text)

    def test_steps_back_retrace_a_call(self):
        self.ledger()
        show = r'printf "at %lx %lx\n", $pc, $sp'
        text = self.gdb(OPENED, "tbreak book", "continue", *[show, "reverse-stepi"] * 8, *["stepi", show] * 8,
                        f"tbreak {self.line('last')}", "continue", "reverse-next", "frame", "finish", "reverse-stepi", "x/i $pc")
        places = re.findall(r"(?m)^at \w+ \w+$", text)
        self.assertEqual((len(set(places)), places), (8, places[::-1]), text)
        self.assert_in_order(text, self.line("last"), self.line("guilty"), r"<book\+\d+>:\s+ret")

    def test_back_to_a_system_call_and_to_the_beginning(self):
        self.ledger()
        text = self.gdb("50ms", "monitor when", "watch received", "reverse-continue", "bt", "delete", "reverse-continue",
                        "break main", "continue")
        self.assert_in_order(text, "Old value = 42\nNew value = 0", self.line("receive"),
                             "No more reverse-execution history", r"main \(argc=1")
        self.assertIn("at 0.050000000s", text)

    def test_back_to_one_of_millions_of_turns(self):
        self.ledger(node="exec $OCTO_FILES/ledger correct fill")
        self.assert_in_order(self.gdb("2s", "watch pages[3999000]", "reverse-continue", "print i", "reverse-stepi 15", "print i"),
                             "New value = 0", self.line("fill"), r"\$1 = 3999000", r"\$2 = 399899\d")

    def test_it_waits_for_a_process_on_the_nodes_own_disk(self):
        self.ledger(node="cp $OCTO_FILES/ledger mine; exec ./mine")
        self.assert_in_order(self.gdb("n1 starts", "break book", "continue", process="n1:mine"),
                             self.line("first"), "where n1 starts mine")

    def test_ctrl_c_stops_the_cluster(self):
        self.scenario(node="exec dd if=/dev/zero of=/dev/null", check="exit 0", time="10m")
        self.sim("--until", 1)
        process = self.spawn(TOOLS / "octo-sim", *SEED, "--until", "20ms", "--gdb", "n1",
                             *batch("set debug remote on", "continue", "set debug remote off"),
                             stderr=subprocess.STDOUT, start_new_session=True, variables={"TMPDIR": str(self.folder)})
        next(line for line in process.stdout if "wait: enter" in line)
        self.assertEqual(os.listdir(self.folder), ["test.yaml"])
        os.killpg(process.pid, signal.SIGINT)
        self.assertIn("received signal SIGINT", process.communicate()[0])
        self.assertEqual(process.returncode, 0)


class Sources(Debugging, ImageCase):
    def assert_all_work(self, run):
        self.assert_finds_guilty_line(run=run)
        text = self.sim("--stacks", "--exec", "n1: echo 42", "--exec", "n1: ls -l", run=run, status=2)
        self.assert_in_order(text, self.line("check"), "\n42\n", "cannot run 'ls -l' on .*: ls")

    def test_a_plan_with_a_root_and_its_bundle(self):
        install(self.folder / "tree", "sh")
        self.ledger(node="exec ledger", root="tree")
        (self.folder / "ledger").rename(self.folder / "tree/bin/ledger")
        self.sim("--record", "plan", "--pack", "bundle", status=1)
        self.assert_all_work(("--replay", "plan"))
        shutil.rmtree(self.folder / "tree")
        self.assert_all_work(("--replay", "bundle"))

    def test_an_image_without_a_shell(self):
        layout = Layout(self.folder / "image")
        files = layer(entry("app/ledger", (BUILD / "tests/programs-ledger").read_bytes(), mode=0o755), *host_files("/bin/echo"))
        layout.tag("latest", layout.manifest(files, Entrypoint=["/app/ledger"], User="5:6"))
        self.roles(app={})
        self.assert_all_work(SEED)

    def test_an_ordinary_user(self):
        self.ledger()
        self.folder.chmod(0o755)
        self.program = shutil.copy(TOOLS / "octo-sim", self.folder)
        nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}
        self.assert_finds_guilty_line(words=["--stacks", "--exec", "n1: ls"], env={"TMPDIR": "/tmp"}, **nobody)


class Languages(Debugging):
    def build(self, source, *command):
        self.source = source
        execute(*command, "-o", "ledger", HERE / "debugged" / source, cwd=self.folder, status=0, timeout=None)
        self.ledger()

    def assert_forwards(self):
        self.assert_in_order(self.sim("--stacks", status=1), "stopped here", self.line("check"))
        self.assertIn(self.line("opened"), self.sim("--until", OPENED, "--stacks"))
        text = self.gdb(OPENED, f"break {self.line('guilty')} if turn == 120", "continue", "info threads", "finish", "next",
                        "condition 1 turn == 20", "reverse-continue", "delete", "continue")
        self.assert_in_order(text, "turn=120", "Thread 100.101", "clerk", "turn=20", f"trace hash {self.run_seed()['hash']}")

    def test_go(self):
        self.build("ledger.go", "go", "build", "-gcflags=-N -l")
        self.assert_forwards()
        self.assert_finds_guilty_line("'main.limit'", first=["set language c"])

    def test_stacks_show_parked_goroutines(self):
        self.build("ledger.go", "go", "build")
        stacks = self.sim("--until", "50ms", "--stacks")
        self.assert_in_order(stacks, "goroutine 1 waits\n", "runtime.chanrecv", r"main.main .*ledger.go:\d+",
                             r"goroutine \d+ waits\n", "time.Sleep", "main.clerk", r"goroutine \d+ waits")
        self.assertNotIn("bgsweep", stacks)

    def test_rust(self):
        self.build("ledger.rs", "rustc", "--edition=2024", "-g")
        self.assert_forwards()
        self.assert_finds_guilty_line("ledger::LEDGER[8]", first=["set language rust"])

    def test_delve_reads_a_core_file(self):
        self.build("ledger.go", "go", "build", "-gcflags=-N -l")
        self.sim("--until", "n1 prints panic:", "--dump", 1, "--keep", "kept")
        done = execute("dlv", "core", "ledger", "kept/n1.ledger.100.core", "--allow-non-terminal-interactive",
                       "--check-go-version=false", input="goroutines\ngoroutine 1 bt\nprint main.limit\nexit\n",
                       cwd=self.folder, variables={"XDG_CONFIG_HOME": str(self.folder)}, status=0)
        self.assert_in_order(done.stdout + done.stderr, "Goroutine 1 ", self.line("check"), "-37")

    def test_a_thread_dump_of_a_jvm(self):
        (self.folder / "Idle.java").write_text("class Idle { public static void main(String[] words) throws Exception {\n"
                                               'System.out.println("ready"); Thread.sleep(1000000); } }\n')
        execute("javac", "Idle.java", cwd=self.folder, status=0)
        self.scenario(node="exec java -cp $OCTO_FILES Idle", check="exit 0", time="20s")
        self.assert_in_order(self.sim("--until", "n1 prints ready", "--exec", "n1: jcmd 0 Thread.print"),
                             "Full thread dump", r"Idle\.main\(Idle\.java:2\)")


class Etcd(Debugging):
    def setUp(self):
        super().setUp()
        for name in "etcd.sh", "etcd_client.py":
            shutil.copy(EXAMPLES / "etcd/features" / name, self.folder)
        self.scenario(nodes=3, node="exec sh $OCTO_FILES/etcd.sh", workload="register", time="10s",
                      invoke="python3 $OCTO_FILES/etcd_client.py", more="network:\n  latency: 20ms\n")

    def timed(self, *words):
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        text = self.sim("--until", "10s", *words, timeout=None)
        return text, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    def test_a_second_back_costs_less_than_a_run(self):
        """The breakpoint is where a thread waits, and its condition reads the node's clock (tracer/state.h)."""
        clock = "*(long *)0x7ffff8001000"
        aim = ["thread 2", f'eval "break *$pc if {clock} <= %ld", {clock} - 1000000000']
        _, run = self.timed()
        _, opening = self.timed("--gdb", "n2", *batch(*aim))
        text, both = self.timed("--gdb", "n2", *batch(*aim, "reverse-continue", "monitor when"))
        reached = float(re.search(r"after event \d+, at ([\d.]+)s", text)[1])
        print(f"CPU time: {run:.2f} s to 10 s, {opening:.2f} s with gdb there, {both - opening:.2f} s more back to {reached} s")
        self.assertTrue(8 < reached < 9.1, text)
        self.assertLess(both - opening, run)

    def test_etcdctl_asks_the_cluster(self):
        text, _ = self.timed("--exec", "n2: etcdctl --endpoints n1:2379,n2:2379,n3:2379 endpoint status")
        self.assertEqual(sorted(re.findall(r"(?m)^n\d:2379, .*?B, (\w+)", text)), ["false", "false", "true"], text)


if __name__ == "__main__":
    unittest.main()
