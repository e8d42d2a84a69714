#!/usr/bin/env python3
"""Pictures of kept plans: what is to be seen of the bug that each of them shows.

usage: test_plans.py BUILD [unittest's arguments]

Runs each plan with its bug in the kernel, and compares what the page opens with (tests/view/plans/*.shapes), in wide and
on a phone. OCTO_VIEW_UPDATE=1 writes that anew, OCTO_VIEW_PICTURES=DIR keeps screenshots, light and dark.
"""
import concurrent.futures
import importlib.machinery
import importlib.util
import os
import pathlib
import subprocess
import sys
import unittest

import browser
import shapes

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
BUILD = None

# Each with what tells a reader of the picture what went wrong: words that must stand in it, at least as often as here.
PLANS = {
    "vote-erased": ["votes for n1", "event 151", "forgets its vote"],
    "grant-counted-twice": ["my vote", "my vote (duplicate)"],
    "commit-by-own-last": ["cut: n1+n2 | n3", "heartbeat", "event 399"],
    "truncate-on-overlap": ["entry 2–3", "drops 2–3", "drops 4"],
    "snapshot-matches-by-index": ["cut: n2 | clients+n1+n3", "takes the snapshot of 1–33", "t2", "… up to 57"],
    "rotten-snapshot-resent": ["disk-rot-double", *["snapshot of 1–243 fails"] * 3],
    "sync-error-ignored": ["disk-sync-error", "c18 writes: ok", "ok, 1 byte"],
    "deaf-leader-stays": ["node-deaf", "leader 1", "pre-candidate 1", "this node is not the leader"],
    "retry-told-nothing": ["c5 writes: ok", "ok, 1 byte: lost", "ok, nothing"],
    "read-without-quorum": ["pause", "leader 1", "leader 2", "c17 reads: ok", "ok, as of entry 1"],
}


# The step of each story that shows the broken rule, and the client whose operation is at fault, if any.
STORIES = {
    "vote-erased": (r"n2 sends n1 a vote for term 1.*n2 has saved term 1 with no vote", None),
    "grant-counted-twice": (r"a vote for term 1; it is a duplicate.*n1 becomes leader", None),
    "commit-by-own-last": (r"n3 appends entry 1 \(term 1\).*a heartbeat \(term 2, after entry 0 .*n3 moves its commit", None),
    "truncate-on-overlap": (r"n2 sends n1 an acknowledgement up to entry 4.*n2 removes entry 4", 19),
    "snapshot-matches-by-index": (r"installs the snapshot at entry 33 \(term 3\); its log had ended at entry 40 \(term 2", None),
    "rotten-snapshot-resent": (r"snapshot.1 corrupted.*checksum does not match.*the transfer is stuck", None),
    "sync-error-ignored": (r"the sync fails.*n1 considers its log durable up to entry 2", 19),
    "deaf-leader-stays": (r"n1 stops receiving.*it heard from leader n1.*n1 sends n2 a heartbeat", 18),
    "retry-told-nothing": (r"a 1-byte result; the answer is lost.*a 0-byte result", 6),
    "read-without-quorum": (r"n3 becomes leader.*n1 receives a read.*no node has confirmed its leadership", 18),
}


def octo_bugs():
    loader = importlib.machinery.SourceFileLoader("octo_bugs", str(ROOT / "tools" / "octo-bugs"))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("octo_bugs", loader))
    loader.exec_module(module)
    return module


def pages():
    """Runs every plan; returns the page of each."""
    bugs = octo_bugs()
    build = bugs.Build(BUILD, os.environ.get("CC"))
    build.prepare({bugs.PROGRAM})

    def run(bug):
        program = build.bug_program(bug)
        page = build.folder / bug.name / "run.html"
        plan = next(plan for plan in (ROOT / "seeds" / f"{bug.name}.plan", ROOT / "tests/plans" / f"{bug.name}.plan")
                    if plan.exists())
        done = subprocess.run([program, "--replay", plan, "--html", page, "-q"], capture_output=True, text=True)
        assert done.returncode == 1, f"{bug.name}: {done.stdout}{done.stderr}"
        return bug.name, page

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return dict(pool.map(run, bugs.load(list(PLANS))))


class Plans(unittest.TestCase):
    def test_pictures(self):
        made = pages()
        with browser.Browser(1280, 800) as chromium:
            for name, wanted in PLANS.items():
                with self.subTest(name):
                    chromium.size(1280, 800)
                    chromium.open(made[name])
                    shapes.compare(self, chromium, HERE / "plans" / f"{name}.shapes")
                    shapes.keep(chromium, name)
                    words = [word.removeprefix("word: ") for word in chromium.run(shapes.WORDS)]
                    for word in wanted:
                        self.assertGreaterEqual(words.count(word), wanted.count(word), f"{word!r} in {words}")
                    pattern, client = STORIES[name]
                    self.assertRegex(chromium.run("element('story').textContent"), pattern)
                    self.assertRegex(chromium.run("element('lead').textContent"), "^Failure: .*Faults: .")
                    self.assertEqual(chromium.run("page.run.tables.operation.client[page.model.clients.accused] ?? null"), client)
                    chromium.size(1280, 800, dark=True)
                    chromium.frame()
                    shapes.keep(chromium, f"{name}-dark")
                    chromium.size(390, 800, touch=True)
                    chromium.open(made[name])
                    shapes.keep(chromium, f"{name}-phone")
                    self.assertLessEqual(chromium.run("document.documentElement.scrollWidth"), 390)
            self.assertEqual(chromium.problems, [])


if __name__ == "__main__":
    BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
    if browser.program() is None:
        print("no Chromium: not tested")
        sys.exit(77)
    unittest.main()
