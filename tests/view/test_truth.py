#!/usr/bin/env python3
"""Compares the data of a diagram with the events of its run, for seeds of every host.

usage: test_truth.py BUILD [unittest's arguments]

The view builds on the lines `dropped` and `ends`, and on `sent=`. So these checks hold its result against the other
lines, which say what the nodes did, and against the run's summary. OCTO_TRUTH_SEEDS=FIRST..LAST chooses other seeds.
"""
import bisect
import collections
import json
import os
import pathlib
import re
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "programs"))
from scenario import BUILD, Case  # noqa: E402
from diagram import NONE, Page  # noqa: E402

Line = collections.namedtuple("Line", "time node role kind text")
Band = collections.namedtuple("Band", "kind begin end line node links")
LINE = re.compile(r" *\d+ +([\d.]+) (?:n(\d+)|--) (\S) +\S+ ( *\S+) *(.*)")
PERMANENT = re.compile("node-|partition-stays|disk-(hung|dead|crawls|stays-full)|clock-runs-away")
CRASH = re.compile("power-loss|kill|crash-at-io")
HELD = re.compile("read-index-response|log-end")  # The simulator may deliver an earlier one again in its place.
STEPS = "steps:\n" + "".join(f"  - at {step}\n" for step in (
    "300ms cut n1 from n2 until 700ms", "400ms cut n3 from n2", "500ms slow the disk of n2 until 800ms", "900ms heal all"))
# Each node sends the same bytes again and again, over TCP and UDP.
CHATTER = """
import os, select, socket, time
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 7000))
inbound, outbound = [socket.create_server(("", 7000))], {}
while True:
    for peer in {"n1", "n2", "n3"} - {socket.gethostname()}:
        try:
            udp.sendto(b"ping", (peer, 7000))
            if peer not in outbound:
                outbound[peer] = socket.create_connection((peer, 7000), 0.1)
            outbound[peer].send(b"ping")
        except OSError:
            outbound.pop(peer, None)
    for ready in select.select([udp, *inbound], [], [], 0)[0]:
        try:
            if ready is inbound[0]:
                inbound.append(ready.accept()[0])
            elif not ready.recv(999) and ready is not udp:
                inbound.remove(ready)
        except OSError:
            inbound = [one for one in inbound if one is not ready or one is inbound[0]]
    print("is the leader" if os.urandom(1)[0] < 24 else "waits", flush=True)
    time.sleep(0.05)
"""


def seeds(count):
    first, last = map(int, os.environ.get("OCTO_TRUTH_SEEDS", f"1..{count}").split(".."))
    return range(first, last + 1)


def links_of(fault):
    """Returns the pairs of sender and receiver that the line of a fault gives."""
    links = set()
    for left, how, right in re.findall(r"([n\d+]+)([|>])([n\d+]+)", fault.partition(" cut=")[2]):
        pairs = {(int(a), int(b)) for a in re.findall(r"\d+", left) for b in re.findall(r"\d+", right)}
        links |= pairs | {(b, a) for a, b in pairs if how == "|"}
    return links


class Truth(Case):
    def setUp(self):
        super().setUp()
        self.seen = set()

    def compare(self, program, *words, datagrams=False):
        """With `datagrams`, a cut link drops every message, and no connection keeps one for later."""
        with self.subTest(" ".join(map(str, words))):
            done = self.tool(program, *words, "--json", "--trace", "run.trace", "--html", "run.html")
            self.assertTrue(done.stdout, done.stderr)
            self.page = page = Page((self.folder / "run.html").read_text())
            self.lines = [Line(float(time), int(node or 0), role, kind, text) for time, node, role, kind, text in
                          (LINE.fullmatch(line).groups() for line in (self.folder / "run.trace").read_text().split("\n")[:-1])]
            self.assertEqual([line.time for line in self.lines], sorted(line.time for line in self.lines))
            links = collections.defaultdict(set)
            for band, *link in page.rows("link", "band", "from", "to"):
                links[band].add(tuple(link))
            self.bands = [Band(page.head["words"]["fault"][kind], *rest, links[row]) for row, (kind, *rest) in
                          enumerate(page.rows("band", "kind", "from", "to", "line", "node"))]
            self.seen |= {band.kind for band in self.bands}
            self.check_messages(datagrams)
            self.check_faults()
            self.check_disks()
            self.check_counts(json.loads(done.stdout))

    def check_messages(self, datagrams):
        lines, page = self.lines, self.page
        rows = list(zip(page.words("fate", "message.fate"), page.rows("message", "sent_line", "arrived_line", "from", "to")))
        self.seen |= {fate for fate, _ in rows}
        for kind, column in ("  send", "sent_line"), ("message", "arrived_line"):
            self.assertEqual(set(page[f"message.{column}"]) - {NONE},
                             {at for at, line in enumerate(lines) if line.kind == kind and re.match(r"n[1-9]|(n0 )?damaged", line.text)})
        dropped = {cause: lines[at].time for at, cause in enumerate(page["line.cause"]) if lines[at].kind == "dropped"}
        copied = {cause for at, cause in enumerate(page["line.cause"]) if "message-duplicated" in lines[at].text}
        copied |= {sent for _, (sent, *_) in rows if HELD.search(lines[sent].text)}
        last_heard = {(sender, receiver): lines[sent].time for _, (sent, arrived, sender, receiver) in rows if arrived != NONE}
        for fate, (sent, arrived, sender, receiver) in rows:
            where = f"{fate}: {lines[sent]}"
            cuts = [band for band in self.bands if (sender, receiver) in band.links]
            self.assertEqual(fate == "duplicate" and sent not in copied, False, where)
            if arrived != NONE:
                self.assertEqual(lines[arrived].node, receiver, where)
                self.assertFalse(sent in dropped and sent not in copied, where)
                if not re.search("damaged|message size=", lines[arrived].text):
                    self.assertEqual(re.sub(r"^n\d+| sent=.*", "", lines[arrived].text), re.sub(r"^n\d+", "", lines[sent].text))
                times = (lines[sent].time, lines[arrived].time) if datagrams else ()
                self.assertEqual([band for band in cuts for time in times
                                  if band.begin < time < band.end and "flapping" not in band.kind], [], where)
            elif fate == "cut off":
                ragged = [band for band in self.bands if band.kind == "partition-stays"
                          and (sender, receiver) in links_of(lines[band.line].text)]
                self.assertTrue(any(band.begin <= dropped[sent] <= band.end for band in cuts + ragged), where)
            elif fate == "on its way":  # The link has not delivered what was sent a long time later.
                self.assertLess(last_heard.get((sender, receiver), 0) - lines[sent].time, 3e6, where)

    def check_faults(self):
        lines, programs = self.lines, self.page.head.get("programs")
        faults = [(at, line) for at, line in enumerate(lines) if line.kind == "fault"]
        calms = [line.time for line in lines if line.kind == "calm"]
        held = {line.time for line in lines if line.kind == "holds"}
        heals = calms + [line.time for _, line in faults if PERMANENT.match(line.text)]
        self.assertEqual({band.line for band in self.bands if band.kind != "disk-waits"}, {
            at for at, line in faults if PERMANENT.match(line.text) or re.match("partition-|pause|disk-(full|slow) ", line.text)})
        for band in self.bands:
            fault = lines[band.line]
            if band.kind == "disk-waits" or fault.time in held or band.begin != fault.time or self.id().endswith("steps"):
                continue
            detail = int(re.search(r"detail=(\w+)", fault.text)[1], 16) / 1000
            later = [line for line in lines[band.line + 1:] if line.time <= band.end]
            if PERMANENT.match(band.kind):
                ends = calms
            elif band.kind == "pause":
                ends = [detail] + [line.time for line in later if line.node == band.node and (
                    line.kind in ("boot", "  exit", "exit") or line.kind == "fault" and CRASH.match(line.text))
                    or line.text.startswith(f"process n{band.node} ")]
                self.assertEqual([line for line in later if line.node == band.node and band.begin < line.time < band.end
                                  and line.kind in ("timer", "disk", "request")], [], band)
            elif band.kind.startswith("partition"):
                ends = [band.begin + detail] + heals + [line.time for line in later if not programs and line.kind == "fault"
                                                        and line.text.startswith("partition")]
            else:  # A later fault of a disk replaces the end of an earlier one.
                ends = [band.begin + detail] + heals + [
                    line.time + int(line.text.split("detail=")[1], 16) / 1000 for line in later
                    if (line.kind, line.node, line.text.split(" ")[0]) == ("fault", band.node, band.kind) and not programs]
            end = min(time for time in ends + [lines[-1].time] if time > band.begin)
            if band.kind == "pause" and band.end in heals:
                self.assertLessEqual(band.end, end, band)  # Some runs let a pause outlast the other faults.
            else:
                self.assertAlmostEqual(band.end, end, delta=0.01, msg=band)

    def check_disks(self):
        """A wait begins with an operation and spans no start, and each slow operation is within one."""
        waits = [band for band in self.bands if band.kind == "disk-waits"]
        submitted, starts = {}, collections.defaultdict(list)
        for line in self.lines:
            name = line.node, line.text.split(" ")[0]
            if line.kind == "  disk":
                submitted[name] = line.time
            elif line.kind == "disk" and line.time - submitted.get(name, line.time) >= 20000:
                self.assertTrue(any(band.node == line.node and band.begin <= submitted[name] and line.time <= band.end
                                    for band in waits), line)
            elif line.kind == "boot":
                starts[line.node].append(line.time)
        for band in waits:
            self.assertEqual(self.lines[band.line].kind, "  disk")
            self.assertEqual(bisect.bisect_right(starts[band.node], band.begin), bisect.bisect_left(starts[band.node], band.end), band)

    def check_counts(self, run):
        self.assertEqual(self.page.head["counts"], {"acknowledged": run["acked"], "failed": run["failed"],
                                                    "unknown": run["unknown"], "elections": run["elections"]})
        elected = self.page.words("mark", "mark.kind").count("elected")
        is_octo = any(line.kind == "  trace" for line in self.lines)  # Only its runs have elections that do not count.
        (self.assertGreaterEqual if is_octo else self.assertEqual)(elected, run["elections"])

    def own(self, host, more):
        (self.folder / "test.yaml").write_text(f"name: test\nsummary: a test\nhost: {host}\nnodes: 3\noperations: 40\n{more}")
        return "octo-sim", "--scenario", "test.yaml"

    def saw(self, *words):
        self.assertLessEqual(set(words), self.seen)

    def test_kernels(self):
        for seed in seeds(4):
            self.compare("octo-sim", "--host", "kernel", "--faults", "all", "--nodes", 3, "--ops", 40, "--seed", seed, datagrams=True)
        self.saw("arrived", "duplicate", "lost", "cut off", "node down", "pause", "partition-symmetric", "disk-full", "disk-waits")

    def test_kernels_over_connections(self):
        for seed in seeds(2):
            self.compare(*self.own("kernel", "mix: all\ntransport: noise\n"), "--seed", seed)
        self.saw("arrived", "never sent", "cut off")

    def test_servers(self):
        for seed in seeds(4):
            self.compare("octo-sim", "--host", "server", "--nodes", 3, "--ops", 60, "--seed", seed)
        self.saw("arrived", "never sent", "pause", "disk-waits")

    def test_servers_over_quic(self):
        if "QUIC" in self.tool(*self.own("server", "mix: none\ntransport: quic\n"), "--seed", 1).stderr:
            self.skipTest("this build has no QUIC")
        for seed in seeds(2):
            self.compare(*self.own("server", "transport: quic\n"), "--seed", seed)
        self.saw("arrived", "never sent")

    def test_an_engine(self):
        for seed in seeds(6):
            self.compare(BUILD / "examples/primary-backup", "--faults", "all", "--ops", 60, "--seed", seed, datagrams=True)
        self.saw("arrived", "cut off", "node down", "pause")

    def test_programs(self):
        self.needs("/usr/bin/python3")
        (self.folder / "chatter.py").write_text(CHATTER)
        self.scenario(3, mix="all", node="exec /usr/bin/python3 -S $OCTO_FILES/chatter.py", leader="is the leader",
                      check="true", time="2s")
        for seed in seeds(2):
            self.compare("octo-sim", "--scenario", "test.yaml", "--seed", seed)
        self.saw("arrived")

    def test_steps(self):
        for host in "kernel", "server", "programs":
            if host == "programs":
                self.scenario(3, "disk:\n  file-system: ext4\n" + STEPS, check="true")
            else:
                self.own(host, "mix: none\n" + STEPS)
            self.compare("octo-sim", "--scenario", "test.yaml", "--seed", 1, datagrams=host == "kernel")
            bands = [band for band in self.bands if band.kind != "disk-waits"]
            self.assertEqual([(band.kind, round(band.end - band.begin), band.links) for band in bands],
                             [("partition-symmetric", 400e3, {(1, 2), (2, 1)}), ("partition-symmetric", 500e3, {(3, 2), (2, 3)}),
                              ("disk-slow", 300e3, set())], host)


if __name__ == "__main__":
    unittest.main()
