#!/usr/bin/env python3
"""A report about programs says what a run has not tested, and why it failed.

usage: test_reports.py BUILD
"""
import json
import unittest

from scenario import Case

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
        self.assertIn("no fault occurred, although the scenario turns connection-reset on", self.report(status=1))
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
        self.assertRegex(self.report(), r"probes reached\n +\(others\) +73\n +again +200\n")
        self.assertRegex(self.report("--seeds", "1..2"), r"\n +again +400\n")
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
                 "Caused by: a.CorruptError: bad magic\n\tat a.B.d(B.java:2)\n\t... 1 more", "a.CorruptError", ": bad magic"),
                ("panic: page is free: 7\n\ngoroutine 1 [running]:\nmain.main()\n\t/a/b.go:5 +0x1d", "panic: page is free", ": 7"),
                ("thread 'main' panicked at src/log.rs:2:5:\ntorn entry\nnote: run with `RUST_BACKTRACE=1`",
                 "panicked at src/log.rs:#", "torn entry"),
                ("TypeError: x is null\n    at f (/a.js:1:1)\n\nNode.js v18.19.0", "TypeError", ": x is null")):
            with self.subTest(name):
                (self.folder / "output").write_text(output + "\n")
                self.scenario(node="cat $OCTO_FILES/output; exit 1", check="true")
                run = self.run_seed()
                self.assertEqual(run["signature"], f"crash: the command 'node' on # exits with status # after {name}")
                self.assertIn(message, run["why"])

    def test_an_old_exception_is_not_blamed(self):
        self.scenario(node="echo java.io.EOFException; sleep 6; echo full; exit 1", check="true", time="9s")
        self.assertEqual(self.run_seed()["why"], "the command 'node' on n1 exits with status 1; its last line: full")

    def test_a_check_is_told_by_its_exception_only_in_place_of_a_frame(self):
        for end, cause in ("", "a.LostException: gone"), ("a put is lost", "a put is lost"):
            self.scenario(check=f"printf 'a.LostException: gone\\n\\tat a.B.c(B.java:1)\\n{end}\\n'; exit 1")
            self.assertEqual(self.run_seed()["signature"], f"always: the command 'check' on # exits with status #: {cause}")


if __name__ == "__main__":
    unittest.main()
