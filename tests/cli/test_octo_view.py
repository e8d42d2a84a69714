#!/usr/bin/env python3
"""Tests octo-view, and the pages that octo-sim, octo-check and octo-farm write.

usage: test_octo_view.py PATH-TO-octo-view PATH-TO-octo-sim PATH-TO-octo-check PATH-TO-octo-farm
       [unittest arguments]
"""
import gzip
import json
import re
import sqlite3
import unittest

from diagram import NONE, Page
from harness import ROOT, FolderCase, execute, take_paths

VIEW, SIM, CHECK, FARM = take_paths(4)


class Runs(FolderCase):
    def test_a_run(self):
        trace, page = self.home / "run.trace", self.home / "run.html"
        done = execute(SIM, "--seed", 7, "--faults", "all", "--ops", 200, "--trace", trace, "--html", page, status=0)
        lines = trace.read_text().splitlines()
        made = Page(page.read_text())
        self.assertEqual(made.head["verdict"]["result"], "ok")
        self.assertEqual(made.head["command"], "octo-sim --seed 7 --nodes 5 --ops 200 --faults all")
        self.assertEqual(len(made["line.time"]), len(lines))
        self.assertEqual(list(made["line.event"]), [int(line[:8]) for line in lines])
        # Each message is one that was sent, and reached whom it was for.
        sent = [line for line in lines if line[36:].startswith("   send ")]
        heard = [number for number, line in enumerate(lines) if line[36:].startswith(" message ")]
        arrived = [number for number in made["message.arrived_line"] if number != NONE]
        self.assertEqual(sorted(arrived), heard)
        self.assertEqual(len(set(made["message.sent_line"])), len(sent))
        fates = made.words("fate", "message.fate")
        self.assertEqual(fates.count("duplicate"), len(arrived) - len({
            line for line, there in zip(made["message.sent_line"], made["message.arrived_line"])
            if there != NONE}))
        for fate in ("arrived", "lost", "duplicate", "cut off"):
            self.assertIn(fate, fates)
        # The same page comes from the trace alone.
        self.assertEqual(execute(VIEW, trace, "-o", "-").stdout.count("<script id=\"run\""), 1)
        done = execute(VIEW, "run.trace", cwd=self.home)
        self.assertEqual((done.returncode, done.stdout), (0, "run.html\n"))
        again = Page(page.read_text())
        for name in made.head["arrays"]:
            self.assertEqual(made[name], again[name], name)

    def test_nodes_with_two_digits(self):
        trace, page, out = (self.home / name for name in ("run.trace", "run.html", "run.json"))
        execute(SIM, "--seed", 1, "--nodes", 15, "--host", "kernel", "--faults", "none", "--ops", 5, "--trace", trace,
                "--html", page, status=0)
        lines = trace.read_text().splitlines()
        self.assertEqual(list(Page(page.read_text())["line.node"]),
                         [int(line.split()[2].replace("--", "n0")[1:]) for line in lines])
        self.assertEqual(execute(VIEW, trace, "--perfetto", out).returncode, 0)
        self.assertIn('"name":"n15"', out.read_text())

    def test_a_run_of_servers(self):
        trace, page = self.home / "run.trace", self.home / "run.html"
        (self.home / "own.yaml").write_text("name: own\nsummary: A test\nhost: server\nnodes: 3\noperations: 60\n"
                                              "mix: none\nfaults:\n  terminate: on\n  operator-status: on\n"
                                              "require:\n  terminate: 1\n  operator-status: 1\n")
        execute(SIM, "--scenario", self.home / "own.yaml", "--seed", 1, "--trace", trace, "--html", page, status=0)
        lines, made = trace.read_text().splitlines(), Page(page.read_text())
        self.assertTrue(made.head["command"].endswith(" --host server"))
        self.assertEqual(len(made["line.time"]), len(lines))
        heard = [number for number, line in enumerate(lines) if line[36:].startswith(" message ")]
        self.assertEqual(sorted(number for number in made["message.arrived_line"] if number != NONE), heard)
        self.assertNotIn("duplicate", made.words("fate", "message.fate"))
        marks = made.words("mark", "mark.kind")
        self.assertEqual(marks.count("exit"), sum(line[36:].startswith("   exit ") for line in lines))
        for mark in "exit", "terminate", "admin: status", "elected":
            self.assertIn(mark, marks)

    def test_traces_as_people_save_them(self):
        trace = execute(SIM, "--seed", 7, "--nodes", 1, "--ops", 3, "--trace", "-").stdout
        plain = Page(execute(VIEW, "-", input=trace).stdout)
        saved = self.home / "saved.trace"
        saved.write_bytes(b"\xef\xbb\xbf" + trace.replace("\n", "\r\n").encode())
        other = Page(execute(VIEW, saved, "-o", "-").stdout)
        for name in plain.head["arrays"]:
            self.assertEqual(plain[name], other[name], name)
        saved.write_text(trace[:len(trace) // 2])  # a disk was full
        self.assertGreater(len(Page(execute(VIEW, saved, "-o", "-").stdout)["line.time"]), 10)

    def test_traces_without_names_of_messages(self):
        trace = execute(SIM, "--seed", 7, "--faults", "all", "--ops", 200, "--trace", "-").stdout
        old = re.sub(r"^.* - (format|dropped|ends|resumes|counts) .*\n| sent=\d+\.\d+$", "", trace, flags=re.M)
        pages = [Page(execute(VIEW, "-", input=text).stdout) for text in (trace, old)]
        counts = [page.words("fate", "message.fate").count("arrived") for page in pages]
        self.assertLess(abs(counts[0] - counts[1]), counts[0] / 50 + 1)

    def test_episodes(self):
        for episode in sorted((ROOT / "tests/golden").glob("*.trace")):
            done = execute(VIEW, episode, "-o", "-", status=0)
            page = Page(done.stdout)
            self.assertTrue(page.head["untimed"])
            self.assertIn("arrived", page.words("fate", "message.fate"), episode)
            self.assertIn("note", page.words("mark", "mark.kind"), episode)

    def test_perfetto(self):
        trace, out = self.home / "run.trace", self.home / "run.json"
        execute(SIM, "--seed", 7, "--faults", "all", "--ops", 100, "--trace", trace)
        self.assertEqual(execute(VIEW, trace, "--perfetto", out).returncode, 0)
        self.assertFalse((self.home / "run.html").exists())
        events = json.loads(out.read_text())["traceEvents"]
        flows = {phase: {event["id"] for event in events if event["ph"] == phase} for phase in "sf"}
        self.assertTrue(flows["s"])
        self.assertEqual(flows["s"], flows["f"])
        tracks = {}
        for event in events:
            if event["ph"] == "X":
                self.assertGreaterEqual(event["dur"], 0)
                tracks.setdefault((event["pid"], event["tid"]), []).append(event)
        for track in tracks.values():  # slices lie side by side, or one in the other
            track.sort(key=lambda event: (event["ts"], -event["dur"]))
            for one, other in zip(track, track[1:]):
                end = one["ts"] + one["dur"]
                self.assertTrue(other["ts"] >= end - 0.002 or other["ts"] + other["dur"] <= end + 0.002, other)

    def test_shiviz(self):
        trace, out = self.home / "run.trace", self.home / "run.log"
        execute(SIM, "--seed", 7, "--faults", "all", "--ops", 100, "--trace", trace)
        self.assertEqual(execute(VIEW, trace, "--shiviz", out).returncode, 0)
        expression, runs, log = out.read_text().split("\n", 2)
        self.assertEqual(runs, "")
        events = re.findall(expression.replace("(?<", "(?P<"), log)
        self.assertEqual(len(events) * 2, log.count("\n"))
        clocks = {}
        for host, clock, _ in events:
            now, before = json.loads(clock), clocks.get(host, {})
            self.assertEqual(now[host], before.get(host, 0) + 1)
            for other, count in before.items():
                self.assertGreaterEqual(now[other], count)
            for other, count in now.items():
                self.assertLessEqual(count, clocks.get(other, {}).get(other, 0) + (other == host))
            clocks[host] = now
        self.assertGreater(max(map(len, clocks.values())), 2)

    def test_histories(self):
        history, page = self.home / "h.txt", self.home / "h.html"
        history.write_text("octo-history 1\n1 1 2 set k a = ok\n2 3 4 set k b = ok\n1 5 6 get k = a\n")
        self.assertEqual(execute(CHECK, "--html", page, history).returncode, 1)
        made = Page(page.read_text())
        self.assertTrue(made.head["history"])
        self.assertEqual(made["order.place"], (0, 1, NONE))
        self.assertEqual((made.head["verdict"]["result"], made.head["verdict"]["line"]), ("broken", 2))
        self.assertEqual(made.head["verdict"]["property"], "linearizable")
        self.assertIn("needs a", made.head["verdict"]["why"])
        history.write_text("".join(f"0 :invoke {event}\n0 :ok {event}\n" for event in (":add 1", ":add 2", ":read nil")))
        self.assertEqual(execute(CHECK, "--html", page, history).returncode, 1)
        made = Page(page.read_text())
        self.assertEqual(made["order.place"], (0, NONE, 1))
        self.assertEqual((made.head["verdict"]["property"], made.head["verdict"]["line"]), ("lost", 2))

    def test_a_farm_links_its_failures(self):
        (self.home / "it's one.yaml").write_text("name: mine\nsummary: A test\nnodes: 3\noperations: 20\n"
                                                   "faults:\n  kill: on\nrequire:\n  kill: 999\n")
        farm = [FARM, "--scenario", "it's one.yaml", "--seeds", "3..4", "--db", "farm.db"]
        self.assertEqual(execute(*farm, cwd=self.home).returncode, 1)
        done = execute(FARM, "report", "--html", "farm.html", "--pictures", "farm.db", cwd=self.home, status=1)
        links = re.findall('<a href="([^#"]+)">', (self.home / "farm.html").read_text())
        self.assertEqual(links, ["farm-mine-3.html"])
        page = Page((self.home / links[0]).read_text())
        self.assertEqual(page.head["verdict"]["property"], "non-vacuous")
        # A line of the database is no command.
        for replay in "replay || ' --trace stolen'", "'octo-sim --seed 3 --trace stolen'":
            with sqlite3.connect(self.home / "farm.db") as database:
                database.execute(f"UPDATE run SET replay = {replay}")
            execute(FARM, "report", "--html", "farm.html", "--pictures", "farm.db", cwd=self.home)
            self.assertNotIn("<a href=\"farm", (self.home / "farm.html").read_text())
            self.assertFalse((self.home / "stolen").exists())
        done = execute(FARM, "report", "--pictures", "farm.db", cwd=self.home)
        self.assertEqual((done.returncode, done.stderr.count("\n")), (2, 1))
        self.assertIn("--html FILE", done.stderr)

    def test_refusals(self):
        (self.home / "empty").write_text("")
        (self.home / "no.trace").write_text("hello\n")
        (self.home / "run.gz").write_bytes(gzip.compress(b"       1        100.000 n1 S    0 timer    clock=1\n"))
        (self.home / "wide").write_bytes("       1        100.000 n1 S    0 timer    clock=1\n".encode("utf-16")[:-1])
        (self.home / "noise").write_bytes(bytes(range(256)) * 99)
        (self.home / "long").write_text("       1        100.000 n1 S    0 timer    clock=1\n" + "x" * 300000)
        (self.home / "x.html").write_text("       1        100.000 n1 S    0 timer    clock=1\n")
        for words, mentioned in ((["--frobnicate"], "--frobnicate"), ([], "needs the file"), (["a", "b"], ""),
                                 (["nowhere"], "nowhere"), (["empty"], "is empty"), (["no.trace"], "no trace"),
                                 (["run.gz"], "zcat FILE"), (["wide"], "UTF-16"), (["noise"], "no trace"),
                                 (["long"], "256 KiB"), (["/dev/zero"], "no trace"),
                                 (["."], "."), (["x.html"], "the trace itself"),
                                 (["x.html", "-o", "/nonexistent/x"], "/nonexistent/x"),
                                 (["x.html", "-o", "/dev/full"], "/dev/full")):
            done = execute(VIEW, *words, cwd=self.home)
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertEqual(done.stderr.count("\n"), 1, words)
            self.assertIn(mentioned, done.stderr)


if __name__ == "__main__":
    unittest.main()
