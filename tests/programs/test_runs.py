#!/usr/bin/env python3
"""The verdicts, faults, limits and tools of `host: programs`.

usage: test_runs.py BUILD
"""
import base64
import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import time
import unittest

from scenario import BUILD, HERE, TOOLS, Case
from harness import WAIT_SECONDS

sys.path.append(str(HERE.parent.parent / "bench/real-bugs"))
from meter import pidfd_open  # noqa: E402

WORKS = "while :; do echo 0 :invoke :read nil; sleep 0.2; echo 0 :ok :read nil; done"
READ_VALUE = r"\S+]$"
ECHO = """
import socket, threading
def serve(peer):
    while data := peer.recv(1 << 16):
        peer.sendall(data)
listener = socket.create_server(("0.0.0.0", 7000))
while True:
    threading.Thread(target=serve, args=[listener.accept()[0]]).start()
"""


class Runs(Case):
    def python(self, name, text):
        (self.folder / f"{name}.py").write_text(text)
        return f"exec python3 -S $OCTO_FILES/{name}.py"

    def expect(self, verdict, why, *words, **how):
        run = self.run_seed(*words, **how)
        self.assertEqual(run["property"] or run["verdict"], verdict, run["why"])
        self.assertIn(why, run["why"] or "")
        return run

    def forgetful(self):
        """A store that loses its data when it is killed. No write after that can hide the loss."""
        for name in "store.py", "client.py":
            shutil.copy(HERE / "servers" / name, self.folder)
        self.scenario(node="exec python3 $OCTO_FILES/store.py --forget", client="python3 -S $OCTO_FILES/client.py 6",
                      clients=2, time="4s", more="steps:\n  - at 1s pause n1 for 200ms\n  - at 2s restart n1\n"
                      "  - at 3s cut n1 from clients for 100ms\n")


class Verdicts(Runs):
    def test_histories_of_each_model(self):
        for model, lines in {"register": [":write [a 1]", ":read [a 1]", ":read [a 2]"],
                             "cas-register": [":write 1", ":cas [1 2]", ":cas [1 3]"],
                             "kv": [':put [a "x"]', ':append [a "y"]', ':get [a "x"]']}.items():
            for count, verdict in (2, "ok"), (3, "linearizable"):
                with self.subTest(model=model, count=count):
                    self.scenario(model=model, clients=1, client="".join(
                        f"echo '7 :invoke {re.sub(READ_VALUE, 'nil]', line) if ':read' in line or ':get' in line else line}'\n"
                        f"sleep 0.1; echo '7 :ok {line}'\n" for line in lines[:count]))
                    self.expect(verdict, "")

    def test_history_is_read_by_octo_check(self):
        self.forgetful()
        run = self.expect("linearizable", "no order of the operations explains a read", "--history", "run.edn")
        self.assertEqual((self.folder / "run.edn").read_text().count(":type :ok"), run["acked"])
        self.assertIn("not linearizable", self.tool("octo-check", "run.edn", status=1).stdout)

    def test_a_faulty_client_is_no_alarm(self):
        for client, why in {"echo 0 :ok :read nil": "has no operation in flight",
                            "echo 0 :invoke :frob 1; sleep 0.1; echo 0 :ok :frob 1": "cannot be checked",
                            r"printf '0 :invoke :read nil\n0 :ok :read 5\n'": "has to flush",
                            "for op in ':write [a 1]' ':write [b 2]'; do echo 0 :invoke $op; sleep 0.1; echo 0 :ok $op; done\n"
                            "echo 0 :invoke :read a; sleep 0.1; echo 0 :ok :read [a 1]": "[KEY nil]"}.items():
            self.scenario(client=client, clients=1)
            self.expect("undecided", why)

    def test_assertions_and_probes(self):
        self.scenario(node="echo 12:00 octo: violated sum it is 7; exec sleep 99", client=WORKS)
        self.expect("always", "sum; n1 reports it: it is 7")
        self.scenario(node="echo octo: reached start; exec sleep 99", client=WORKS, more="require:\n  start: 1\n")
        self.expect("ok", "")
        self.scenario(client=WORKS, more="require:\n  start: 1\n")
        self.expect("non-vacuous", "start")

    def test_commands_that_end(self):
        for keys, verdict, why in (
                ({"node": "sleep 0.5; echo last words"}, "crash", "'node' on n1 exits with status 0; its last line: last"),
                ({"node": "sh -c 'kill -SEGV $$'; sleep 99"}, "crash", "dies of SIGSEGV"),
                ({"node": "no-such-program"}, "crash", "no-such-program: not found"),
                ({"setup": "exit 4"}, "crash", "'setup' on n1 exits with status 4"),
                ({"client": "exit 5"}, "crash", "exits with status 5"),
                ({"check": "echo 3 are missing; false"}, "always", "3 are missing"),
                ({"node": "sleep 99 &"}, "ok", "")):
            with self.subTest(keys):
                self.scenario(**{"client": WORKS, **keys})
                self.expect(verdict, why)

    def test_progress(self):
        fails = "while :; do echo 0 :invoke :read nil; sleep 0.5; echo 0 :fail :read nil; done"
        self.scenario(client=f"echo 0 :invoke :read nil; sleep 0.1; echo 0 :ok :read nil; {fails}", recovery="2s")
        self.expect("liveness", "no operation succeeds after healing")
        self.scenario(client="exec sleep 99", recovery="2s")
        self.expect("liveness", "no client has printed an operation")
        self.scenario(client="true")
        self.expect("non-vacuous", "no operation succeeded")
        self.scenario(client=fails, recovery="2s", more="oracles:\n  liveness: off\n")
        self.expect("non-vacuous", "no operation succeeded")


class Limits(Runs):
    def test_limits_are_undecided(self):
        for node, why in {
                self.python("call", "import ctypes; ctypes.CDLL(None).syscall(163, 0)"): "not simulated: acct",
                self.python("option", "import socket; socket.socket().setsockopt(1, 42, 1)"): "SO_PEEK_OFF",
                self.python("output", "while True: print('x' * 60000)"): "256 MiB of output",
                self.python("family", "import socket; socket.socket(socket.AF_VSOCK)"): "AF_VSOCK",
                "while :; do sleep 99 & done": "256 processes"}.items():
            with self.subTest(node):
                self.scenario(node=node, client=WORKS, clients=1)
                self.expect("undecided", why)

    def test_refusals_are_counted_by_name(self):
        self.scenario(client=WORKS, clients=1, node=self.python("asks", """
import ctypes, time
c = ctypes.CDLL(None)
c.syscall(163, 0), c.syscall(163, 0), c.syscall(999), c.prctl(22, 1), c.fcntl(1, 1025), c.ioctl(1, 0x540E, 0)
time.sleep(999)
"""))
        run = self.run_seed()
        self.assertEqual(run["verdict"], "ok", run["why"])
        for name, count in {"acct": 2, "number 999": 1, "PR_SET_SECCOMP": 1, "F_GETLEASE": 1, "TIOCSCTTY": 1}.items():
            self.assertEqual(run["refused_calls"].get(f"{name} (python3)"), count, run["refused_calls"])

    def test_what_programs_cannot_suffer_is_refused(self):
        for more in "faults:\n  disk-lost-write: on\n", "faults:\n  disk-swap: on\n", "faults:\n  disk-short-read: on\n":
            self.scenario(client=WORKS, more=more)
            self.assertIn("programs do not support", self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)

    def test_only_own_directories_are_writable(self):
        outside = self.folder / "outside"
        self.scenario(check=f"""
            for file in $OCTO_FILES/new /etc/new {outside} here /tmp/new; do (echo x >$file) 2>/dev/null && echo $file; done
            rm -f $OCTO_FILES/test.yaml 2>/dev/null || pwd""")
        self.assertEqual(self.output(), "here\n/tmp/new\n/octo/work\n")
        self.assertEqual({path.name for path in self.folder.iterdir()}, {"test.yaml", "kept"})

    def test_the_scenario_is_also_at_its_real_path(self):
        (self.folder / "text").write_text("found\n")
        self.scenario(check=f"cd {self.folder} && cat text && ls /tmp")
        self.assertEqual(self.output(), "found\n")

    def test_no_socket_is_real(self):
        with socket.create_server(("127.0.0.1", 0)) as real:
            self.scenario(check=self.python("dial", f"import socket; print(socket.socket().connect_ex({real.getsockname()}))"))
            self.assertEqual(self.output(), "111\n")

    def test_no_program_outlives_the_simulator(self):
        self.scenario(nodes=3, node="setsid sleep 9999 & exec sleep 9999", client=WORKS, time="1h")
        self.run_seed("--until", 1)
        with subprocess.Popen([TOOLS / "octo-sim", "--scenario", "test.yaml", "--seed", "1", "--trace", "-", "--calls"],
                              cwd=self.folder, stdout=subprocess.PIPE) as simulator:
            next(line for line in simulator.stdout if b"reply" in line)
            programs = [pidfd_open(process) for process in self.descendants(simulator)]
            simulator.send_signal(signal.SIGKILL)
        self.assertGreaterEqual(len(programs), 6)
        for program in programs:
            self.assertTrue(select.select([program], [], [], WAIT_SECONDS)[0])
            os.close(program)

    def descendants(self, simulator):
        """Waits until the simulator has filled its pipe, so that no process comes or goes."""
        family, before = [], None
        while family != before:
            time.sleep(0.2)
            parents = {}
            for name in filter(str.isdigit, os.listdir("/proc")):
                try:
                    with open(f"/proc/{name}/stat") as file:
                        parents[int(name)] = int(file.read().rsplit(")", 1)[1].split()[1])
                except OSError:
                    pass
            before, family = family, [simulator.pid]
            for member in family:
                family += [child for child, parent in parents.items() if parent == member]
        return family[1:]


class Faults(Runs):
    def test_a_kill_keeps_the_directory_and_setup_runs_once(self):
        self.scenario(nodes=2, setup="echo setup >>log", client=WORKS, more="steps:\n  - at 500ms restart n2\n",
                      node="echo $OCTO_NODE $OCTO_ADDRESS $OCTO_NODES $(hostname) $(ls /tmp) >>log; : >/tmp/x; exec sleep 99")
        self.output()
        self.assertEqual((self.folder / "kept/n1/log").read_text(), "setup\n1 10.0.0.1 2 n1\n")
        self.assertEqual((self.folder / "kept/n2/log").read_text(), "setup\n2 10.0.0.2 2 n2\n2 10.0.0.2 2 n2 x\n")

    def test_an_orderly_restart(self):
        self.scenario(node="trap 'echo bye; exit' TERM; echo hello; while :; do sleep 0.1; done", client=WORKS,
                      time="3s", more="faults:\n  terminate: on\n")
        self.assertRegex(self.output("n1").replace("Terminated\n", ""), r"^hello\n(bye\nhello\n)+$")

    def test_pauses_and_clocks(self):
        self.scenario(client=WORKS, time="4s", node=self.python("clocks", """
import time
while True:
    before = time.monotonic(), time.time()
    time.sleep(0.1)
    gaps = round(time.monotonic() - before[0]), round(time.time() - before[1])
    if any(gaps):
        print(*gaps)
"""), more="steps:\n  - at 500ms pause n1 for 2s\n  - at 3s step clock of n1 by -5s\n")
        self.assertEqual(self.output("n1"), "2 2\n0 -5\n")

    def test_timers_follow_a_step_of_the_clock(self):
        self.scenario(client=WORKS, time="3s", node=self.python("steps", """
import ctypes, errno, os, threading, time
c = ctypes.CDLL(None)
def wait(name, flags):
    timer = c.timerfd_create(0, 0)
    c.timerfd_settime(timer, flags, (ctypes.c_long * 4)(0, 0, 50 + (int(time.time()) if flags else 0), 0), None)
    try:
        os.read(timer, 8)
        print(name, "expires")
    except OSError as error:
        print(name, errno.errorcode[error.errno])
for timer in ("relative", 0), ("absolute", 1), ("cancelled", 3):
    threading.Thread(target=wait, args=timer).start()
time.sleep(999)
"""), more="steps:\n  - at 1s step clock of n1 by -5s\n  - at 2s step clock of n1 by 100s\n")
        self.assertEqual(self.output("n1"), "cancelled ECANCELED\nabsolute expires\n")

    def test_the_monotonic_clock_starts_again_only_after_a_power_loss(self):
        node = self.python("uptime", "import time; print(int(time.monotonic())); time.sleep(999)")
        self.scenario(client=WORKS, time="6s", node=node, more="steps:\n  - at 1s kill n1\n  - at 2s start n1\n"
                      "  - at 3s power off n1\n  - at 4s start n1\n")
        self.assertEqual(self.output("n1"), "1\n3\n1\n")

    def test_the_boot_id_changes_only_after_a_power_loss(self):
        self.scenario(client=WORKS, time="6s", node="cat /proc/sys/kernel/random/boot_id; sleep 999",
                      more="steps:\n  - at 1s kill n1\n  - at 2s start n1\n  - at 3s power off n1\n  - at 4s start n1\n")
        first, killed, booted = self.output("n1").split()
        self.assertRegex(booted, r"^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$")
        self.assertEqual(killed, first)
        self.assertNotEqual(booted, first)

    def test_a_partition_delays_tcp_and_drops_udp(self):
        self.scenario(nodes=2, client=WORKS, time="4s", more="steps:\n  - at 1s cut n1 to n2 for 2s\n",
                      node=self.python("peers", """
import os, select, socket, time
datagrams = socket.socket(type=socket.SOCK_DGRAM)
if os.environ["OCTO_NODE"] == "1":
    time.sleep(0.5)
    stream = socket.create_connection(("n2", 7000))
    for number in b"0", b"1", b"2", b"3":
        stream.send(number)
        time.sleep(0.1)
        datagrams.sendto(number, ("n2", 7000))
        time.sleep(0.9)
    time.sleep(99)
datagrams.bind(("", 7000))
start, stream = time.monotonic(), socket.create_server(("", 7000)).accept()[0]
while True:
    ready = select.select([stream, datagrams], [], [])[0][0]
    print("tcp" if ready is stream else "udp", ready.recv(1).decode(), int(time.monotonic() - start + 0.1))
"""))
        # The segment of 1.5 s is sent again at 1.7 s, 2.1 s and 2.9 s, and gets through at 4.5 s.
        self.assertEqual(self.output("n2").split("\n"), ["tcp 0 0", "udp 0 0", "udp 3 3", "tcp 1 4", "tcp 2 4", "tcp 3 4", ""])

    def test_streams_keep_their_bytes_through_faults(self):
        self.scenario(node=self.python("echo", ECHO), time="3s", clients=1,
                      more="faults:\n  connection-reset: 10%\n  message-lost: 5%\n  message-delayed: 5%\nnetwork:\n  delay: 20ms\n",
                      client=self.python("sender", """
import os, socket, time
while True:
    time.sleep(0.01)
    print("0 :invoke :read nil")
    try:
        with socket.create_connection(("n1", 7000)) as stream:
            sent, got = os.urandom(3000), b""
            stream.sendall(sent)
            while len(got) < len(sent) and (part := stream.recv(9999)):
                got += part
                assert sent.startswith(got)
        print("0 :ok :read nil")
    except ConnectionError:
        print("0 :fail :read nil")
"""))
        run = self.expect("ok", "")
        counts = run["failed"], run["acked"], run["faults"]["connection-reset"], run["faults"]["message-lost"]
        self.assertNotIn(0, counts)

    def test_seeds_order_threads_differently(self):
        self.scenario(check="for n in 1 2 3 4 5; do echo $n & done; wait")
        self.assertGreater(len({self.output(seed=seed) for seed in range(1, 9)}), 2)


class Tools(Runs):
    def test_a_failure_is_minimized_and_told(self):
        self.forgetful()
        told = self.tool("octo-min", "--scenario", "test.yaml", "--seed", 1, "--for", 0, "-o", "min.plan", "--html",
                         "min.html", status=0).stdout
        plan = (self.folder / "min.plan").read_text()
        self.assertEqual(re.findall(r"(?m)^step of=(\d)", plan), ["2"])
        self.assertIn("\nclients 1\n", plan)
        self.assertRegex(told, r"(?s)c1 succeeds: write.*n1 starts again.*c1 reads key .: absent \[wrong: ")
        self.assertRegex(told, r"(?s)What happens:.*point of no return")
        drawn = re.search(r'<script id="run"[^>]*>([^<]*)', (self.folder / "min.html").read_text())[1]
        self.assertTrue(b"n1 starts again" in base64.b64decode(drawn))
        self.tool("octo-sim", "--replay", "min.plan", status=1)
        shutil.copy(self.folder / "store.py", self.folder / "old.py")
        (self.folder / "store.py").write_text((self.folder / "old.py").read_text().replace("--forget", "--other"))
        done = self.tool("octo-sim", "--replay", "min.plan", "--strict", status=0)
        self.assertIn("/octo/files/store.py has changed", done.stderr)

    def test_a_branch_is_another_run_and_is_recorded(self):
        self.forgetful()
        branched = self.run_seed("--branch", "500ms:7", "--record", "branch.plan")["hash"]
        self.assertNotEqual(branched, self.run_seed()["hash"])
        self.assertEqual(branched, json.loads(self.tool("octo-sim", "--replay", "branch.plan", "--json").stdout)["hash"])

    def test_a_plan_replays_elsewhere(self):
        self.forgetful()
        first = self.run_seed("--record", "run.plan", "--memory-hash")
        other = self.folder.with_name(self.folder.name + "-moved")
        shutil.copytree(self.folder, other / "deeper")
        self.addCleanup(shutil.rmtree, other)
        shutil.copy(TOOLS / "octo-sim", other)
        (self.folder / "store.py").unlink()
        os.chmod(other / "deeper", 0o755)
        nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}
        done = self.tool(other / "octo-sim", "--replay", other / "deeper/run.plan", "--memory-hash", status=1, cwd="/",
                         preexec_fn=lambda: os.sched_setaffinity(0, [min(os.sched_getaffinity(0))]), **nobody)
        self.assertEqual(done.stderr, "")
        self.assertRegex(done.stdout, f"trace hash +{first['hash']}\n +memory hash +{first['memory_hash']}")

    def test_determinism_check_names_the_call(self):
        self.scenario(node="cat $OCTO_FILES/input; exec sleep 99", client=WORKS, clients=1)
        (self.folder / "input").write_text("the same\n")
        self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--check-determinism", status=0)
        self.scenario(node="exec $OCTO_FILES/leak", client=WORKS, clients=1)
        shutil.copy(BUILD / "tests/leaks-the-host", self.folder / "leak")
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--check-determinism")
        if "no RDRAND" in self.output("n1"):
            self.skipTest("this processor has no RDRAND")
        self.assertEqual(done.returncode, 3, done.stdout)
        self.assertRegex(done.stdout + done.stderr, r"call +n1 leak\[\d+\] getpriority")

    def test_a_core_file(self):
        self.needs("gdb")
        self.scenario(client=WORKS)
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, "--until", 900, "--dump", 1, "--keep", "kept",
                         status=0)
        self.assertRegex(done.stdout, "sleep.*clock_nanosleep")
        core, = (self.folder / "kept").glob("*core*")
        stack = subprocess.run(["gdb", "-batch", "-ex", "bt", "/bin/sleep", core], capture_output=True, text=True).stdout
        self.assertRegex(stack, "#0 .*nanosleep")

    def test_a_farm(self):
        self.forgetful()
        done = self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..3", "--db", "farm.db", "--jobs", 2,
                         status=1)
        self.assertIn("no order of the operations explains a read", done.stdout)
        replay = re.search(r"octo-sim (--scenario .*)", done.stdout)[1]
        self.tool("octo-sim", *replay.split(), status=1)


if __name__ == "__main__":
    unittest.main()
