#!/usr/bin/env python3
"""Tests the story of a failed run: its text, and the same chain in the data of the page.

usage: test_stories.py OCTO_VIEW [unittest's arguments]

Four traces in tests/view/stories/ are those of minimized plans, each with one bug in the kernel or the server:

    joint-election   a candidate ignores the old voters of a joint membership
    old-snapshot     tests/bugs/admin-snapshot-off-by-one.bug
    stale-read       tests/bugs/read-without-quorum.bug
    stuck-snapshot   tests/bugs/rotten-snapshot-resent.bug

The other two are runs of the plans of those names in examples/programs/findings/clusters/, without their messages.

test_plans.py checks stories on traces of the current simulator.
"""
import base64
import itertools
import json
import lzma
import pathlib
import re
import struct
import subprocess
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
VIEW = ""
NONE = 0xffffffff


def view(trace, *flags):
    return subprocess.run([VIEW, "-", *flags], input=trace, capture_output=True, text=True, check=True).stdout


def saved(name):
    return lzma.decompress((HERE / "stories" / f"{name}.trace.xz").read_bytes()).decode()


def written(*rows):
    """A trace from rows of (event, node, role and term, rest). Event N happens at N ms."""
    return "".join(f"{event:8} {1000 * event:13}.000 {node} {role[0]}{role[1:]:>5} {rest}\n" for event, node, role, rest in rows)


def verdict(event, name, why):
    return event, "--", "--", f"verdict  broken {name} event={event}: {why}"


def of_programs(*lines, name="crash", why="it is wrong"):
    """A failed run of programs, from lines that begin with their node. They are 1 ms apart, and `cites` comes last.
    One that begins with + has the time of the line before."""
    lines = ["-- programs nodes=2 clients=1", "n1 boot incarnation=1", "n2 boot incarnation=1", *lines]
    times = list(itertools.accumulate((line[0] != "+" for line in lines[1:]), initial=0))
    lines = [line.removeprefix("+") for line in lines]
    return written(*[(at, line[:2], "--" if line[0] == "-" else "F0", line[3:]) for at, line in zip(times, lines)],
                   verdict(times[-1], name, why))


def minimized(trace, line="minimized plan"):
    """The trace, with a line of the minimizer before its verdict."""
    *lines, last = trace.splitlines(keepends=True)
    return "".join([*lines, f"{last[:last.index('verdict')]}{line}\n", last])


def leads(story):
    return re.findall(r"(?m)^  (?:Fault at \S+ ms|Lost|Look at): (.*)", story)


class Stories(unittest.TestCase):
    def tell(self, trace, *wanted, at_fault):
        """The story has these patterns in this order. The page has the same steps, and marks the operation whose first
        request matches `at_fault`, or none."""
        story = view(trace, "--story", "-")
        self.assertLessEqual(len(story.splitlines()), 40)
        self.assertRegex(story, "(?s)" + ".*".join(wanted))
        data = base64.b64decode(re.search(r'<script id="run" type="text/plain">(.*?)<', view(trace, "-o", "-"))[1])
        size, = struct.unpack_from("<I", data)
        head = json.loads(data[4:4 + size])
        self.assertEqual([re.sub("[\x00-\x1f]", " ", step["text"]) for step in head["story"]["steps"]],
                         re.findall(r"(?m)^ +\d+\.\d{3} ms  (.*)$", story))
        operation = head["story"]["operation"]
        if at_fault is None:
            self.assertEqual(operation, NONE)
        else:
            self.assertNotEqual(operation, NONE)
            line, = struct.unpack_from("<I", data, 4 + size + head["arrays"]["operation.asked_line"]["at"] + 4 * operation)
            self.assertRegex(trace.splitlines()[line], at_fault)
        return story

    def test_a_wrong_vote_count_shows_the_membership_change(self):
        self.tell(saved("joint-election"),
                  r"\A  Failure: election-safety: n2 leads term 2 with 1 of 2 votes\n  Faults: 1 kill \(n1\)\n"
                  "  Look at: the step at 848.759 ms, where n2 becomes leader of term 2 with only its own vote\n",
                  "n1 is asked to change the membership to voters n2; learners n1",
                  "n2 switches to the membership of entry 3: voters n2, jointly with the old voters n1 and n2",
                  "n2 becomes leader of term 2 with only its own vote[^\n]*membership of entry 3", at_fault=None)

    def test_a_wrong_answer_to_the_operator_shows_the_commands(self):
        self.tell(saved("old-snapshot"),
                  "Failure: administration: ", r"Faults: \(perhaps not all needed\) 1 power loss \(n1\); 2 requested snapshots \(n1\)\n",
                  "n1 has saved its snapshot at entry 4", "n1 appends entry 5",
                  "n1 receives the administration command: snapshot\n",
                  'n1 answers the administration command: {"snapshot":4}\n', at_fault=None)

    def test_a_wrong_outcome_shows_the_operation_and_its_bytes(self):
        story = self.tell(written(
            (1, "n1", "L1", "sends    c0 operation=0 connection=1 | redis incr a"),
            (2, "n1", "L1", 'received client.0 size=44 "*2\\n$4\\nincr\\n$1\\na\\n*1\\n$4\\nping\\n"'),
            (3, "n1", "L1", "fault    allocation-failed detail=40"),
            (4, "n1", "L1", "  log    info node-up node=2"),
            (5, "n1", "L1", "  log    warning client-closed reason=memory"),
            (6, "n1", "L1", '  write  client.0 size=200 "-OOM no memory"...'),
            (7, "n1", "L1", "outcome  operation=0 no-memory"),
            verdict(7, "outcome", "n1 reports 'no-memory' for operation 0, which takes effect")),
            "n1 is sent operation 0 on connection 1: redis incr a\n", "n1 receives on client connection 0: incr a; ping\n",
            "n1 fails to allocate memory", "n1 logs a warning: client-closed reason=memory\n",
            r"n1 writes to client connection 0: -OOM no memory \.\.\.\n", "n1 reports on operation 0: no-memory\n",
            at_fault=None)
        self.assertNotIn("node-up", story)

    def test_a_stale_read_shows_the_read_and_what_it_missed(self):
        story = self.tell(saved("stale-read"),
                          r"Faults: 1 pause \(n1\)\n  Look at: the step at 392.768 ms, where n1 answers the read",
                          "n1 is paused", "n3 becomes leader of term 2", "n3 moves its commit index from 0 to 2",
                          "n1 receives a read from client 18",
                          "n1 answers the read of client 18 from its state at entry 1 as leader in term 1; no node has confirmed",
                          at_fault="read +client=18 ")
        self.assertEqual(set(re.findall(r"client (\d+)", story)), {"18"}, "seven other clients wait, and do not matter")

    def test_a_stall_shows_the_stuck_snapshot(self):
        self.tell(saved("stuck-snapshot"),
                  "Failure: liveness: n2 is behind[^\n]*last progress\n", "Look at: the step that repeats until [^\n]*n2 starts to receive",
                  "n1 has saved its snapshot at entry 243 as snapshot.1", "n1 has sector 3 of snapshot.1 corrupted",
                  r"n2 discards the snapshot at entry 243: its checksum does not match \[163 times",
                  "n1 sends n2 the snapshot at entry 243[^\n]*the transfer is stuck",
                  "at the end: n1 leads[^\n]*\n {14}n2 follows", at_fault=None)

    def test_a_write_is_followed_to_its_sync(self):
        start = [(1, "n1", "L1", "request  client=7 sequence=1 size=9"),
                 (1, "n1", "L1", "  trace  append first=2 last=2 term=1 sequence=0"),
                 (1, "n1", "L1", "  disk   #1     write   main.1 offset=512 length=512")]
        written_ok = (2, "n1", "L1", "disk     #1     ok length=512")
        sync, other = ((2, "n1", "L1", f"  disk   #2     sync    {file}") for file in ("main.1", "main.2"))
        synced, failed = ((3, "n1", "L1", f"disk     #2     {result}") for result in ("ok", "input/output error"))
        end = [(4, "n1", "L1", "timer    clock=4"), (4, "n1", "L1", "  trace  durable index=2 sequence=2"),
               verdict(4, "durable-ack", "n1 takes for durable index 2 (term 1), but it is not")]
        for middle, outcome in (([], "this is still in flight"),
                                ([written_ok], "no sync follows"),
                                ([written_ok, other, synced], "no sync follows"),
                                ([written_ok, sync], "the sync is still in flight"),
                                ([written_ok, sync, failed], "the sync fails"),
                                ([written_ok, sync, synced], "the sync succeeds")):
            with self.subTest(outcome):
                self.tell(written(*start, *middle, *end), r"n1 appends entry 2 \(term 1\) for client 7",
                          f"n1 writes 512 bytes to main.1 at offset 512; {outcome}", at_fault=None)

    def test_many_commands_leave_room_for_the_restore(self):
        rows = [(1, "n1", "L1", "  trace  snapshot-saved index=1 term=1 number=1 bytes=9")]
        for boot in (2, 3):  # each boot renames the snapshot
            rows += [(boot, "n1", "L1", "fault    kill detail=1"), (boot, "n1", "S0", f"boot     incarnation={boot} format=0"),
                     (boot, "n1", "S0", f"  disk   #1     read    snapshot.{boot - 1} offset=0 length=9"),
                     (boot, "n1", "S0", f"  disk   #2     rename  snapshot.{boot - 1} to snapshot.{boot}"),
                     (boot, "n1", "F1", "  trace  ready term=1 vote=1 last=1 sequence=1")]
        for index in range(4, 200):
            rows += [(index, "n1", "L2", f"request  client=3 sequence={index} size=1 | add {index}"),
                     (index, "n1", "L2",
                      f"  trace  apply index={index} term=2 client=3 sequence={index} state=0 | add {index}: ok")]
        story = self.tell(written(*rows, verdict(199, "machine", "the sum is wrong; entry 199 on n1")),
                          "causes are left out", "3.000 ms  n1 has restarted[^\n]*restores from the snapshot at entry 1",
                          "applies entry 198: add 198: ok", "applies entry 199: add 199: ok", at_fault="sequence=199 ")
        self.assertEqual(len(story.splitlines()), 40)

    def test_the_command_that_crashes_is_told_in_the_words_of_its_request(self):
        self.tell(written((1, "n1", "L1", "request  client=3 sequence=1 size=1 | share by 0 \x1b[2J%s{Cut} entry 9"),
                          (2, "n1", "L1", "request  client=4 sequence=1 size=1 | add 1"),
                          (3, "n1", "L1", "  trace  apply index=2 term=1 client=3 sequence=1"),
                          verdict(3, "machine", "the machine crashes (abort) in apply; on n1")),
                  re.escape("n1 applies entry 2: share by 0  [2J%s{Cut} entry 9\n"), at_fault="client=3 ")

    def test_a_wrong_answer_to_a_read_marks_that_read(self):
        rows = [(1, "n1", "L1", "request  client=2 sequence=1 size=1 | put 5"),
                (1, "n1", "L1", "  trace  apply index=2 term=1 client=2 sequence=1 state=0 | put 5: ok"),
                *[(2, "n1", "L1", f"read     client={client} read=1 | get") for client in (3, 4, 5)],
                (3, "n1", "L1", "timer    clock=3"),
                *[(3, "n1", "L1", f"  read   client={client} read=1 ok index=2") for client in (3, 4, 5)],
                (3, "n1", "L1", "  answer client=3 read=1 | get: 5"), (3, "n1", "L1", "  answer client=4 read=1 | get: 6")]
        self.tell(written(*rows, verdict(3, "machine", "the model differs; a read on n1, of entries up to 2")),
                  "put 5: ok", "n1 answers a read of client 4: get: 6", at_fault="client=4 ")
        self.tell(written(*rows, verdict(3, "machine", "the machine crashes (abort) in query; on n1")),
                  "n1 receives a read from client 5: get", at_fault="client=5 ")

    def test_an_opened_session_is_not_the_client_with_its_number(self):
        rows = []
        for index, client in ((2, 6), (3, 2**63 + 6), (4, 6)):
            rows += [(index, "n1", "L1", f"request  client={client} sequence=1 size=1"),
                     (index, "n1", "L1", f"  trace  apply index={index} term=1 client={client} sequence=1")]
        story = self.tell(written(*rows, (5, "n1", "L1", "timer    clock=5"), verdict(5, "convergence", "n1's state is wrong")),
                          "applies entry 4: command 1 of client 6; this is a retry of the command in entry 2", at_fault=None)
        self.assertEqual(story.count("retry"), 1)

    def test_lost_writes_of_real_servers_have_the_lines_that_explain_them(self):
        self.tell(minimized(saved("zookeeper-truncation")),
                  r"\A  Failure: [^\n]*\n  Faults: 3 kills \(n1, n2, n3\)\n"
                  r"  Fault at 4230.000 ms: [^\n]*; just before, n2 [^\n]*renames it to currentEpoch\n"
                  r"  Look at: where n2 renames version-2/currentEpoch.tmp to version-2/currentEpoch\n"
                  r"  Unusual: n3 \| WARN Learner - Truncating log", "c1 succeeds: add 1", "n1 is killed", "n2 is the leader",
                  r"ms  n3 \| WARN Learner - Truncating log", at_fault="read")
        self.tell(saved("valkey-waitaof"), "c1 begins on n1: add 1", r"n1 \| [^\n]*Reconfiguring myself as a replica",
                  r"n1 \| \* Full resync", r"n1 \| \* Failover election won", "c1 succeeds: add 1", at_fault="read")

    def test_a_new_warning_beats_chatter_in_the_usual_formats(self):
        for form, info, warning in (("{} {}", "INFO", "WARN"), ('{{"level":"{}","ts":1.5,"msg":"{}"}}', "info", "warn"),
                                    ('level={} msg="{}"', "info", "warning"), ("{}0102 15:04:05.000001 7 a.cc:1] {}", "I", "W"),
                                    ("7:M 02 Jan 2024 15:04:05.001 {} {}", "*", "#")):
            with self.subTest(form):
                chatter = [f"n1 log {form.format(info, 'part ' + 'x' * size)}" for size in range(1, 101)]
                usual, new = (f"n1 log {form.format(warning, text)}" for text in ("no password is set", "the clock is odd"))
                story = self.tell(of_programs(usual, *["n2 timer"] * 50, "n1 fault kill detail=1", "n1 boot incarnation=2", usual,
                                              *chatter[:50], new, *chatter[50:], "n1 cites output"), "the clock is odd", at_fault=None)
                self.assertNotIn("password", story)

    def test_a_node_that_falls_silent_after_the_faults_is_told(self):
        for calm, resumes, words in ((1000, [], "for the rest of the run"), (1000, [15000], "until 15000 ms"),
                                     (1000, [9001], None), (9500, [15000], None)):
            rows = [(0, "--", "--", "programs nodes=2 clients=1"), (1, "n1", "F0", "boot incarnation=1"),
                    (2, "n2", "F0", "boot incarnation=1"), (calm, "--", "--", "calm"),
                    *[(at, "n1", "F0", "  send c1 data size=1") for at in (4000, 9000, 13500)],
                    *[(at, "n2", "F0", "  send n1 data size=1") for at in (500, *resumes)],
                    (20000, "n1", "F0", "cites output")]
            story = self.tell(written(*sorted(rows), verdict(20000, "crash", "it is wrong")), at_fault=None)
            self.assertEqual(re.findall(r"(\S+) ms  (.*), and then sends nothing (.*)", story),
                             [("500.000", "n2 sends to n1", words)] if words else [])

    def test_a_panic_is_told_by_its_head(self):
        for head, frame in (("panic: no such page", "main.f{}(0x1)"), ("thread 'main' panicked at a.rs:1:2:", "1: store::f{}()"),
                            ('Exception in thread "main" java.lang.Error: x', "at a.B.f{}(B.java:1)"),
                            ("ERROR cannot load", "at a.B.f{}(B.java:1)"), ("==1==ERROR: AddressSanitizer: SEGV", "#1 in f{}()")):
            with self.subTest(head):
                story = self.tell(of_programs(f"n1 log {head}", *[f"n1 log {frame.format(depth)}" for depth in range(50)],
                                              "n1 cites output"), re.escape(head), r"f0\(", r"f1\(", at_fault=None)
                self.assertNotIn("f49", story)

    def test_a_torn_write_is_told_with_what_surrounds_it_and_its_repair(self):
        self.tell(of_programs("n1 message n2 data size=9", "n1   file write wal/log offset=10 length=9", "n1   send n2 data size=1",
                              *["n2 timer"] * 50, "n1 fault power-loss detail=1",
                              "n1 fault disk-sector-torn write wal/log offset=10 length=9", "n1 boot incarnation=2",
                              "n1   file write wal/log offset=19 length=9", "n1 cites output"),
                  "n1 hears from n2, writes log at offset 10, sends to n2\n", "n1 loses power", "n1 writes log at offset 19\n", at_fault=None)

    def test_the_faults_of_networks_are_told(self):
        self.tell(of_programs("-- network c1 loses 1 connection with n1 silently", "n2 network has the address 10.0.4.2",
                              "-- control c1 has not recovered; a new process tries the same"),
                  "c1 loses 1 connection with n1 silently: packets vanish", "n2 has the address 10.0.4.2\n", "c1 has not recovered",
                  at_fault=None)

    def test_an_answer_names_the_node_that_gave_it(self):
        for between, ending in (([], " without hearing from a peer"), (["n2 message n1 data size=1"], "")):
            self.tell(of_programs("-- request client=1 sequence=1 process=0 node=n1 | read nil", "n1 message c1 data size=1",
                                  "n1   send c1 data size=1", "n2 message c1 data size=1", *between, "n2   send c1 data size=1",
                                  "--   reply client=1 sequence=1 ok process=0 node=n1 | read 1", "-- cites client=1 sequence=1"),
                      rf"c1 reads 1 \(n2 answers{ending}\)", at_fault="read")

    def test_a_disk_error_names_its_trigger_call_file_and_function(self):
        for lines, words in (
                (["fault disk-write-error detail=0", "  file write journal.log offset=0 length=40 error=EIO"],
                 "write of 40 bytes to journal.log fails with EIO"),
                (["fault disk-no-space detail=0", "  file write journal.log offset=0 length=40 done=8"],
                 "write of 40 bytes to journal.log stops after 8 bytes"),
                (["fault disk-sync-error detail=0", "  file unwritten journal.log pages=2", "  file datasync journal.log error=EIO"],
                 "msync of journal.log fails with EIO, and 2 pages never reach the disk")):
            self.tell(of_programs("n1 trigger of the plan: n1 answers", "n1   caller n1 msync in save <- commit <- main",
                                  *(f"+n1 {line}" for line in lines), "n1 cites output"),
                      r"Faults: 1 [^\n]* \(journal.log on n1\)\n", f"Fault at 4.000 ms: just after n1 answers, its {words}\n",
                      "Look at: where n1 [^\n]*, in save, called from commit, from main\n", at_fault=None)

    def test_the_headline_has_every_node_and_only_the_faults_before_the_failure(self):
        story = self.tell(of_programs(
            "n1 fault clock-offset detail=1dcd6500", "+n1   implied by the calm base", "+n1 fault clock-drift detail=0",
            "n1 fault crash-at-io detail=1", "+n1 fault disk-entry-lost create meta.dat", "+n1 fault disk-size-wrong extend x implied=1",
            "n2 fault power-loss detail=1", "+-- fault majority-crash detail=6", "-- client c1 is paused for 5 ms",
            "-- request client=1 sequence=1 process=0 node=n1 | read nil", "--   reply client=1 sequence=1 ok process=0 | read 1",
            "n2 fault kill detail=2", "-- minimized plan", "-- cites client=1 sequence=1"),
            r"\n  Faults: 2 power losses \(n1, n2\), which lost unsynced changes of meta.dat; 1 paused client \(c1\)\n",
            at_fault="read")
        self.assertNotRegex(story, "clock|kill|leaves out|majority")

    def test_what_follows_a_failed_test_is_no_cause(self):
        for name, report in (("TestA", "--- FAIL: TestA (0.1s)"), ("t.py::test_a", "t.py::test_a FAILED"), ("A.b", "[  FAILED  ] A.b")):
            preempt = "n1 preempt thread 9 (t) is preempted for 1.000 ms in"
            story = self.tell(of_programs(f"n1 log {report.replace(name, name + '2')}", f"{preempt} get (t)", f"{preempt} get (t)",
                                          f"n1 log {report}", f"{preempt} other (t)", "n1 log FAIL", "-- minimized plan", "n1 cites output",
                                          name="always", why=f"{name} fails: got 1"),
                              f"Failure: {name} fails: got 1\n  Faults: 2 delays of threads",
                              r"Fault at 5.000 ms: [^\n]*is delayed for [^\n]*\[the last of 2 delays there",
                              "Look at: [^\n]* in get", at_fault=None)
            self.assertNotIn("other", story)

    def test_the_delays_in_a_function_are_told_once_for_each_caller(self):
        story = self.tell(of_programs(*(line for number, caller in enumerate(["add", "add", "check"]) for line in (
            f"n1   caller n1 delay in get at a.go:{number} <- {caller} at b.go:1",
            "+n1 preempt thread 9 (t) is preempted for 1.000 ms in lock (t)")), "n1 cites output"),
            r"ms  [^\n]*in get at a.go:1, called from add at b.go:1 \[the last of 2 ", "called from check at b.go:1\n", at_fault=None)
        self.assertNotIn("a.go:0", story)

    def test_the_delays_of_a_final_check_are_not_blamed(self):
        def trace(*point):
            race, first, second = ([f"n1   caller n1 delay in get at a.go:1 <- {caller}",
                                    "+n1 preempt thread 9 (t) is preempted for 1.000 ms in lock (t)"]
                                   for caller in ("add at a.go:2", "check at a.go:3", "check at a.go:4"))
            return of_programs("-- minimized plan", *race, *point, *first, *second, "n1 cites output").replace("clients=1", "clients=1 test")

        story = self.tell(trace("+-- noreturn from-ns=4000000"), r"Faults: 1 delay", r"Fault at 4.000 ms: [^\n]* from add at",
                          r"Look at: [^\n]* from add at", at_fault=None)
        self.assertNotIn("check", story)
        self.assertNotIn("Fault at", self.tell(trace(), r"Look at: [^\n]* from add at", at_fault=None))

    def test_a_crash_begins_with_its_message_and_its_place(self):
        for lines, message, place in (
                (["thread 'main' panicked at /c/registry/src/index-1/db-1.0/src/a.rs:1:2:", "no such page", "note: run with"],
                 "thread 'main' panicked: no such page", "db-1.0/src/a.rs:1:2"),
                (["panic: no such page", "goroutine 1 [running]:", "db.(*DB).get(0x1)", "/db/get.go:12 +0x1d"],
                 "panic: no such page", "db.(*DB).get at /db/get.go:12"),
                (["Traceback (most recent call last):", 'File "a.py", line 1, in main', "get()", 'File "db.py", line 2, in get',
                  "raise KeyError(page)", "KeyError: 7"], "KeyError: 7", '"db.py", line 2, in get')):
            self.tell(of_programs(*(f"n1 log {line}" for line in lines), "n1 cites output", why="n1 exits; its last line: x"),
                      re.escape(f"  Failure: n1 exits: {message}\n  Faults: none\n  Look at: where it crashes, in {place}\n"),
                      at_fault=None)

    def test_the_place_of_a_crash_is_in_the_programs_own_code(self):
        for lines, place in (
                (["ERROR cannot load", "java.lang.RuntimeException: no start", " at a.Main.run(Main.java:1)",
                  "Caused by: java.io.EOFException", " at java.base/java.io.In.read(In.java:2)", " at a.b.Log.open(Log.java:3)",
                  " at a.Main.load(Main.java:4)", "ERROR cannot stop", "java.lang.Error", "Caused by: a.B", " at a.C.f(C.java:5)"],
                 "Log.open(Log.java:3), called from Main.load(Main.java:4)"),
                (["panic: negative counter", "goroutine 1 [running]:", "sync.(*WaitGroup).Add(0x1)", " /go/src/sync/wg.go:1 +0x1",
                  "db.stop(0x1)", " /db/stop.go:2 +0x1"], "db.stop at /db/stop.go:2"),
                (["Traceback (most recent call last):", '  File "db.py", line 2, in load', "    json.load(file)",
                  '  File "/usr/lib/python3.11/json/decoder.py", line 9, in decode', "ValueError: empty"], '"db.py", line 2, in load')):
            self.tell(of_programs(*(f"n1 log {line}" for line in lines), "n1 cites output", why="n1 exits"),
                      re.escape(f"Look at: where it crashes, in {place}\n"), at_fault=None)
        self.tell(of_programs("n1 cites output", why="n1 dies of SIGSEGV at <load from main>; it has printed nothing"),
                  "Look at: where it crashes, in load from main\n", at_fault=None)

    def test_the_call_that_lacks_a_sync_precedes_the_crash(self):
        loss = "n1 fault power-loss detail=1", "+n1 fault disk-sector-lost write state offset=0 length=9", "n1 boot incarnation=3"
        crash = "n1 log panic: empty", "n1 log db.load(0x1)", "-- needed losses", "n1 cites output"
        write = "n1   caller n1 write in save", "+n1   file write state offset=0 length=9"
        rename = "n1   file write tmp offset=0 length=9", "n1   caller n1 rename in save", "+n1   file rename tmp to state"
        for lines, words, is_recent in (
                (write, r"writes state \(not synced when the power fails\)", True),
                ((*write, *["n2 timer"] * 50), r"writes state \(not synced when the power fails\)", False),
                ((*write, "n1 fault kill detail=1", "n1 boot incarnation=2"), r"writes state \(not synced before its restart, nor", False),
                (rename, "renames tmp to state ", True)):
            story = self.tell(of_programs(*lines, *loss, *crash), rf"Look at: where n1 {words}[^\n]*, in save\n  Look at: where it crashes",
                              at_fault=None)
            self.assertEqual("loses power; just before" in story, is_recent, story)

    def test_what_accompanies_any_fault_is_no_lead(self):
        lost_answer = ("-- request client=1 sequence=1 process=0 | add 1", "n1 fault kill detail=1",
                       "--   socket c1 port=1 reads the end of the stream from n1", "--   reply client=1 sequence=1 unknown process=0 | add 1")
        for trace in (of_programs("n1   file sync log", "n1 fault kill detail=1"),
                      of_programs("n2   file rename a to b", "n1 fault pause detail=1"),
                      re.sub(r".* n2 .*\n", "", of_programs(*lost_answer))):
            self.assertNotIn("Look at", self.tell(trace, at_fault=None))

    def test_a_fault_does_not_inherit_the_aim_of_an_earlier_one(self):
        self.tell(of_programs("n1 aim before n1 syncs 'log'", "+n1 fault connection-reset detail=0", *["n2 timer"] * 50,
                              "n1 fault kill detail=1", "-- minimized plan"), r"Fault at \S+ ms: n1 is killed\n", at_fault=None)

    def test_a_fault_is_decisive_only_in_a_minimized_run_or_without_a_rival(self):
        kill = "n1 fault kill detail=1"
        noise = ["n1 fault disk-slow detail=1", "n1 preempt thread 9 (t) is preempted for 1.000 ms in f (t)"]
        rivals = of_programs("n2 fault pause detail=1", "n1   file rename a to b", kill)
        for trace, wanted in ((rivals, []), (of_programs(kill, kill), []), (of_programs(*noise), []),
                              (of_programs(kill, *noise), ["n1 is killed"]),
                              (minimized(rivals), ["n1 is killed; just before, n1 renames a to b", "where n1 renames a to b"])):
            self.assertEqual(leads(self.tell(trace, at_fault=None)), wanted)

    def test_a_loss_is_told_among_many_faults_and_leads_only_if_it_is_needed_or_named(self):
        lines = ("n2 fault pause detail=1", "n1   file write db/log.3 offset=0 length=9", "n1 fault power-loss detail=1",
                 "+n1 fault disk-sector-lost write db/log.3 offset=0 length=9", "n1 boot incarnation=2", *["n2 timer"] * 50,
                 "n1 fault kill detail=2", *["n2 fault kill detail=1", "n2 boot incarnation=2"] * 40, "n1 cites output")
        other = of_programs(*lines, why="n1 exits: log.31 is bad")
        for trace, is_lead in ((other, False), (minimized(other, "needed losses"), True),
                               (of_programs(*lines, why="n1 exits: /db/log.3 is bad"), True)):
            story = self.tell(trace, "ms  n2 is paused", "ms  n1 loses power", "ms  n1 loses the write", "ms  n1 is killed", at_fault=None)
            self.assertRegex("|".join(leads(story)),
                             r"^n1 loses power[^|]*\|n1 loses the write[^|]*\|where n1 writes db/log.3 [^|]*$" if is_lead else "^$")

    def test_of_the_losses_of_one_crash_the_named_file_leads(self):
        names = "db/1.idx", "db/a.tmp", "db/b.tmp", "db/c.tmp"
        story = self.tell(of_programs(
            *(f"n1   file open {name} created" for name in names), "n1 fault power-loss detail=1",
            *(f"+n1 fault disk-entry-lost create {name}" + " replied=1000" * name.endswith("tmp") for name in names),
            "n1 boot incarnation=2", "n1 cites output", why="n1 exits: db/1.idx does not exist"), at_fault=None)
        self.assertRegex(story, r"Lost: n1 loses the creation of db/1.idx,[^\n]*\n  Look at: where n1 creates db/1.idx ")

    def test_a_number_in_the_failure_names_no_file(self):
        story = self.tell(of_programs(
            "n1 fault power-loss detail=1", "+n1 fault disk-entry-lost create 1", "+n1 fault disk-entry-lost create state replied=1000",
            "n1 boot incarnation=2", "n1 cites output", why="lost; 1 of 3 elements"), at_fault=None)
        self.assertIn("Lost: n1 loses the creation of state,", story)

    def test_the_faults_of_a_short_run_come_before_the_restarts_of_a_node_that_cannot_start(self):
        self.tell(of_programs(*(f"n2 fault pause detail={length}" for length in (1, 2, 3)),
                              *["n1 boot incarnation=2", "n1 exit it has given up"] * 20, "n1 cites output"),
                  *["ms  n2 is paused"] * 3, at_fault=None)

    def test_of_many_failed_calls_only_that_of_a_cited_operation_is_a_lead(self):
        def add(number, file):
            fields = f"client=1 sequence={number}"
            return (f"-- request {fields} process=0 node=n1 | add {number}", "--   socket c1 port=1 sends to n1 'ADD'",
                    "n1 fault disk-write-error detail=0", f"+n1   file write {file} offset=0 length=4 error=EIO",
                    f"--   reply {fields} {'ok' if number == 2 else 'unknown'} process=0 | add {number}")
        lines = *add(1, "a"), *add(2, "b"), *add(3, "c")
        story = self.tell(of_programs(*lines, "-- cites client=1 sequence=2"), at_fault="add 2")
        self.assertEqual(leads(story), ["n1's write of 4 bytes to b fails with EIO", "where n1 fails to write b (EIO)"])
        for trace, wanted in (of_programs(*lines), []), (of_programs(*add(1, "a"), *add(3, "a")), ["where n1 fails to write a (EIO)"]):
            self.assertEqual(leads(self.tell(re.sub(r".* n2 .*\n", "", trace), at_fault=None)), wanted)

    def test_a_call_is_no_lead_for_being_the_last_before_a_crash(self):
        for node in "n1", "n2":
            trace = of_programs("n1   file write log offset=0 length=4", f"n1 aim before {node} syncs 'log'", "+n1 fault kill detail=1")
            self.assertEqual("Look at" in self.tell(trace, at_fault=None), node == "n1")
        for idle, is_lead in (0, True), (50, False):
            trace = of_programs("-- request client=1 sequence=1 process=0 | add 1", "--   reply client=1 sequence=1 ok process=0 | add 1",
                                "n1   file write log offset=0 length=4", *["n1 timer"] * idle, "n1 fault kill detail=1",
                                "-- request client=1 sequence=2 process=0 | read nil",
                                "--   reply client=1 sequence=2 ok process=0 | read []", "-- cites client=1 sequence=2")
            self.assertEqual("Look at" in self.tell(re.sub(r".* n2 .*\n", "", trace), at_fault="read"), is_lead)

    def test_a_last_warning_is_a_lead_unless_it_is_revoked_or_has_a_rival(self):
        fails = "n1 log WARN state changed: fail", "n2 log WARN state changed: fail"
        one, two = (f"-- stuck n{id}'s last warning, at 3 ms: state changed: fail" for id in (1, 2))
        for lines, wanted in (([one, two], ["n1"]), (["n1 log INFO state changed: ok", one, two], ["n2"]),
                              ([one, "-- stuck n2's last warning, at 4 ms: a timeout"], []),
                              (["-- stuck n2's last error, at 4 ms: no journal", one], ["n2"])):
            self.assertEqual([lead[:2] for lead in leads(self.tell(of_programs(*fails, *lines, name="liveness"), at_fault=None))], wanted)
        for later in "the node waits", "there is no need to wait":
            trace = of_programs("n1 log ERROR no journal", f"n1 log INFO {later}", "-- stuck n1's last error, at 3 ms: no journal",
                                name="liveness")
            self.assertEqual(leads(self.tell(trace, at_fault=None)), ["n1's last error, at 3 ms: no journal"])

    def test_a_call_that_fails_after_a_client_is_stuck_is_no_lead(self):
        trace = of_programs(*["n1 fault kill detail=1"] * 2, "-- request client=1 sequence=1 process=0 | read nil",
                            "--   reply client=1 sequence=1 unknown process=0 | read nil it is busy",
                            "n1 fault disk-write-error detail=0", "+n1   file write log offset=0 length=4 error=EIO", "-- calm",
                            name="liveness", why="it is stuck; c1 has failed to read; its last error: it is busy")
        self.assertEqual(leads(self.tell(trace, "fails with EIO", at_fault=None)), [])

    def test_the_page_has_the_logs_as_plain_lines_that_cannot_act_as_markup(self):
        trace = of_programs("n1 log a <-> b \u00e9", "-- log c1 <!--<script></SCRIPT><b>", "n2 log x\x7f\x1bBADy",
                            *["n2 log " + "z" * 200] * 2000)
        for ending in "broken", "ok":
            data = (trace if ending == "broken" else re.sub("verdict .*", "verdict  ok", trace)).encode().replace(b"BAD", b"\xff")
            page = subprocess.run([VIEW, "-", "-o", "-"], input=data, capture_output=True, check=True).stdout.decode()
            lines = re.search(r'(?si)<script id="plain-logs" type="text/plain">\n(.*?)</script', page)[1].splitlines()
            self.assertEqual(lines[:3], ["3.000 ms n1 a <-> b \u00e9", r"4.000 ms c1 <\!--<script><\/SCRIPT><b>", "5.000 ms n2 x   y"])
            self.assertEqual(lines[3:], [f"{at}.000 ms n2 {'z' * 200}" for at in range(6, 2006)])

    def test_a_restart_after_the_faults_is_listed_with_its_kind(self):
        last, rescue = "the final reads have passed; the last restart begins", "no node serves after errors of the disk, so Octo restarts n1"
        for before, restart, kind, words in (
                ([], last, "terminate", "only the last restart, by SIGTERM (n1, n2)"),
                (["n1 fault pause detail=1"], last, "kill", "1 pause (n1); the last restart, by a kill (n1, n2)"),
                ([], last, "power-loss", "only the last restart, by a power loss (n1, n2), which lost no data"),
                (["n1 fault pause detail=1"], rescue, "terminate", "1 pause (n1); a restart after errors of the disk, by SIGTERM (n1, n2)")):
            self.tell(of_programs(*before, "-- calm", f"-- restart {restart}", f"n1 fault {kind} detail=1", f"n2 fault {kind} detail=1",
                                  "-- minimized plan"), re.escape(f"Faults: {words}\n"), at_fault=None)

    def test_a_client_that_sends_a_request_again_is_shown_doing_so(self):
        self.tell(of_programs("-- request client=1 sequence=1 process=0 node=n1 | add 1", "--   socket c1 port=1 sends to n1 'ADD 1'",
                              "n1 network has its connection to c1 closed after 2 bytes of a write",
                              "--   caller c1 read in receive <- execute", "+--   socket c1 port=1 fails to read from n1 (ECONNRESET)",
                              "--   socket c1 port=2 connects to n1", "--   socket c1 port=2 sends to n1 'HELLO'",
                              "--   socket c1 port=2 sends to n1 'ADD 1'", "--   reply client=1 sequence=1 ok process=0 | add 1",
                              "n1 cites output"),
                  r"Faults: 1 cut connection \(n1, c1\)", r"Look at: [^\n]*ECONNRESET\), in receive, called from execute\n",
                  r"c1 \(port 1\) sends to n1 'ADD 1'\n", r"c1 \(port 2\) connects", "'ADD 1' again\n", at_fault=None)

    def test_a_client_that_stays_stuck_is_told_by_its_first_error_and_its_last_call(self):
        def operation(number, error, *lines):
            fields = f"client=1 sequence={number}"
            return f"-- request {fields} process=0 | read nil", *lines, f"--   reply {fields} unknown process=0 | read nil {error}"
        self.tell(of_programs("n1 fault kill detail=1", *operation(1, "EOF", "--   socket c1 port=1 reads the end of the stream from n1"),
                              *(line for number in range(2, 20) for line in operation(number, "it is busy")),
                              "--   caller c1 connect in redial", "+--   socket c1 port=2 connects to n1", "-- log c1 gives up",
                              "n2 fault kill detail=1",
                              "-- calm", "-- control c1 has not recovered", "--   socket c1 port=3 connects to n1",
                              name="liveness", why="it is stuck; c1 has failed to read; its last error: it is busy"),
                  "Fault at 3.000 ms: n1 is killed\n",
                  r"Look at: where c1 \(port 2\) connects to n1, and never connects again, in redial\n", "reads the end", r"read \(EOF\)\n",
                  r"8.000 ms [^\n]*it is busy\)\n", r"c1 \| gives up", at_fault=None)

    def test_an_operation_that_runs_out_of_time_is_told_in_a_run_without_faults(self):
        story = self.tell(of_programs("-- request client=1 sequence=1 process=0 timeout-ms=1 | read nil",
                                      "--   reply client=1 sequence=1 unknown process=0 | read nil", "-- calm", "n1 cites output"),
                          "Faults: only a short time limit, which 1 operation exceeded\n", "with a limit of 1 ms", at_fault=None)
        self.assertNotIn("faults end", story)

    def test_the_faults_of_the_kernel_lack_those_of_every_run(self):
        """Clocks share an offset in a plan, and the final check restarts nodes."""
        story = self.tell(written(*[(0, f"n{id}", "--", f"fault    clock-offset detail={offset}") for id, offset in ((1, 7), (2, 9), (3, 9))],
                                  (1, "n2", "F1", "fault    power-loss detail=1"), (1, "n2", "--", "fault    crash-in-recovery detail=1"),
                                  (1, "n2", "--", "fault    disk-entry-lost detail=300000005"), (2, "--", "--", "calm"),
                                  (3, "n3", "F1", "fault    kill detail=1"), (3, "--", "--", "minimized plan"),
                                  verdict(3, "machine", "it is wrong")), at_fault=None)
        self.assertEqual(story.splitlines()[:2], ["  Failure: it is wrong",
                                                  "  Faults: 1 power loss (n2); 1 lost change of a directory (n2); 1 shifted clock (n1)"])

    def test_a_long_verdict_is_told_once_and_whole(self):
        why = "a \x1b" + "long " * 150 + "end"
        for trace in written((1, "n1", "L1", "timer    clock=1"), verdict(1, "always", why)), of_programs(name="always", why=why):
            story = self.tell(trace, at_fault=None)
            self.assertEqual([line for line in story.splitlines() if "long" in line], [f"  Failure: {why}".replace("\x1b", " ")])

    def test_an_existing_test_has_no_nodes_and_little_of_its_summary(self):
        trace = of_programs("n1 preempt thread 9 (t) is preempted for 10.000 ms in get (t)", "n1 log ===== ERRORS =====",
                            "n1 log cls = <class 'CallInfo'>", "n1 log E   OSError: 9", "n1 log -- Docs: https://x",
                            "n1 log ERROR t.py::test_a", "n1 cites output", name="always", why="t.py::test_a fails")
        story = self.tell(trace.replace("nodes=2 clients=1", "nodes=1 clients=1 test"), "Faults: 1 delay of a thread\n",
                          r"ms  thread 9 \(t\) is delayed for 10.000 ms in get \(t\); the failure comes before it continues\n",
                          r"test \| E   OSError", at_fault=None)
        self.assertNotRegex(story, r"\bn1\b|always|cls|Docs|====")

    def test_wrappers_are_left_out_of_the_callers(self):
        self.tell(of_programs("n1   caller n1 write in Raw::put at a:1 <- Db::put at b:2 <- save at c:3 <- Db._save-fm <- run at d:4 "
                              "<- main.main <- start", "+n1 fault disk-write-error detail=0",
                              "+n1   file write log offset=0 length=4 error=EIO", "n1 cites output"),
                  "Look at: [^\n]*, in Raw::put at a:1, called from save at c:3, from run, from main.main\n", at_fault=None)

    def test_a_store_that_truncates_as_it_recovers(self):
        def operation(number, words, *lines):
            fields = f"client=1 sequence={number}"
            return f"-- request {fields} process=0 | {words}", *lines, f"--   reply {fields} ok process=0 | {words}"
        trace = of_programs(*operation(1, "put k = 1"), "n1 close gets the end of its input", "n1 exit it exits, which is allowed",
                            "n1 boot incarnation=2", *operation(2, "open"),
                            *operation(3, "scan", "n1   file unlink db/1/v0", "n1   file truncate db/log size=94 was=200"),
                            "-- cites client=1 sequence=2 role=witness | opens", "+-- cites client=1 sequence=3 role=wrong | lacks k")
        story = self.tell(re.sub(r".* n2 .*\n", "", trace), "Look at: where n1 truncates db/log as it recovers\n",
                          "n1 is asked to close the store", "n1 exits, which", "deletes db/1/v0", "truncates log to 94 bytes", at_fault="scan")
        self.assertNotIn(": open", story)
        self.assertEqual(story.count("deletes"), 1)

    def test_errors_and_empty_results_are_set_apart(self):
        for ask, reply, words in (("add 64", "unknown process=0 | add 64 it is late", "no outcome: add 64 (it is late)"),
                                  ("dequeue nil", "ok process=0 | dequeue nil :final", "dequeue returns nothing (final)"),
                                  ("read nil", "ok process=0 | read [64] :final", "reads [64] (final)")):
            self.tell(of_programs(f"-- request client=1 sequence=1 process=0 | {ask}", f"--   reply client=1 sequence=1 {reply}",
                                  "-- cites client=1 sequence=1"), re.escape(words), at_fault="request")

    def test_a_run_without_a_violation_has_no_story(self):
        story = self.tell(written((1, "n1", "L1", "fault    kill detail=1"), (1, "--", "--", "verdict  ok")), at_fault=None)
        self.assertEqual(story, "  The trace does not end with a violation.\n")


if __name__ == "__main__":
    VIEW = sys.argv.pop(1)
    unittest.main()
