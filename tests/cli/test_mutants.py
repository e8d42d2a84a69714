#!/usr/bin/env python3
"""Tests the generated mutants of tools/octo-bugs, with stand-ins for the simulator and for the checkout."""
import itertools
import json
import pathlib
import sys
import unittest

from harness import FolderCase, execute

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tools"))
from bugs import build, hunt, report, results, rules


def changed(body, rule=None):
    head = "void f(int a, const int b, struct s *p) {"
    return {" ".join(mutant.text()[len(head):-1].split())
            for mutant in rules.mutants_of("kernel/f.c", head + body + "}") if rule in (None, mutant.rule)}


class Rules(unittest.TestCase):
    def test_each_rule(self):
        for rule, body, expected in [
            ("comparison", "g(p->x < 1 << 2, a >= b);", {"g(p->x <= 1 << 2, a >= b);", "g(p->x < 1 << 2, a > b);"}),
            ("condition", "if (a) g();", {"if (0) g();", "if (1) g();"}),
            ("condition", "x = a || g(1, 2) && b ;", {"x = a ;", "x = g(1, 2) && b ;", "x = a || b ;",
                                                      "x = a || g(1, 2) ;"}),
            ("assignment", "int c = 1; *p = a != 0; a++;", {"int c = 1; (void)0; a++;",
                                                            "int c = 1; *p = a != 0; (void)0;"}),
            ("reset", "if (a) a = 1; else p->x = NULL;", {"if (a) a = 1; else (void)0;"}),
            ("call", "switch (a) { case 1: g(); } return g();", {"switch (a) { case 1: (void)0; } return g();"}),
            ("variable", "{ int c; } long d; g(p->a, d, b);", {"{ int c; } long d; g(p->a, d, a);"}),
        ]:
            with self.subTest(body):
                self.assertEqual(changed(body, rule), expected)

    def test_what_is_left_alone(self):
        self.assertEqual(changed('/* a < b; */\n#if A < \\\n B\n#endif\n octo_assert(a < b); octo_wal_check(p);'
                                 'octo_step_mark(p, 1); return "a < b";'), set())
        self.assertEqual(list(rules.mutants_of("kernel/f.c", "void f_check(const int *a) { g(); }")), [])

    def test_sample_is_stable(self):
        def drawn(text, seed=1, unusable=None):
            mutants = rules.sample(rules.mutants_of("kernel/f.c", text), seed, lambda mutant: mutant.id != unusable)
            return [mutant.id for mutant in itertools.islice(mutants, 60)]

        text = "".join(path.read_text() for path in sorted((ROOT / "kernel/raft").glob("*.c")))
        first = drawn(text)
        self.assertEqual(len(set(first)), 60)
        self.assertEqual(drawn("/* More. */\n" + text.replace(";\n", " ;\n\n")), first)
        self.assertLessEqual(len(set(first) - set(drawn("void f(void) { g(); }\n" + text))), 1)
        self.assertEqual(set(first) - set(drawn(text, unusable=first[0])), {first[0]})
        self.assertLess(len(set(first) & set(drawn(text, seed=2))), 30)


class InFolder(FolderCase):
    def write(self, name, text):
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text(text)
        return self.home / name


SIMULATOR = """#!/bin/sh
broken() { echo '{"verdict": "broken", "property": "'$1'", "why": ""}'; exit 1; }
seed=${2%..*}
while [ $seed -le ${2#*..} ]; do
    case $seed in CASES esac
    echo '{"verdict": "ok"}'
    seed=$((seed + 1))
done
"""


class Hunts(InFolder):
    def hunt(self, mutant, clean="", cpu=20, hang=10):
        for name, cases in (("mutant", mutant), ("clean", clean)):
            self.write(name, SIMULATOR.replace("CASES", cases)).chmod(0o755)
        outcome, spoiled = hunt.Hunter(self.home / "clean", hunt.Limits(cpu, hang, 64)).hunt(self.home / "mutant")
        return outcome.caught_by, outcome.caught_by and outcome.seed, spoiled

    def test_failures(self):
        grows = f"exec {sys.executable} -c 'import time; x = b\"x\" * 10**8; time.sleep(60)'"
        for cause, action in (("durable", "broken durable"), ("crash", "printf '{\"ver'; kill -SEGV $$"),
                              ("crash", "exit 0"), ("memory", grows)):
            self.assertEqual(self.hunt(f"3) {action};;"), (cause, 3, []))
        for action in ("while :; do :; done", "exec sleep 60"):
            self.assertEqual(self.hunt(f"3) {action};;", hang=0.4), ("hang", 3, []))

    def test_what_is_no_catch(self):
        self.assertEqual(self.hunt("2) broken non-vacuous;; 4|6) broken x;;", "4) broken y;;"), ("x", 6, [4]))
        self.assertEqual(self.hunt("", cpu=0.1), (None, None, []))
        self.assertEqual(self.hunt("2) while :; do :; done;;", cpu=0.1), (None, None, []))
        self.assertRaises(OSError, self.hunt, "2) kill -TERM $$;;")
        self.assertRaises(build.Bad, self.hunt, "*) broken x;;", "*) broken x;;")


class Reports(InFolder):
    def timed(self, limit, **times):
        return results.Results(results.Settings(1, [], "", "", limit, 1, 1), len(times), {
            name: results.Result(name, "call", "f.c", 1, "f", "", 1, time or limit, time and "x", "", [])
            for name, time in times.items()})

    def test_comparison(self):
        old = self.timed(32, fast=0.5, better=8, lost=16, gained=None, never=None, gone=5)
        new = self.timed(60, fast=9, better=1, lost=40, gained=2, never=None, added=5)
        text = "\n".join(report.comparison(new, old))
        for part in ("5 of these 6", "within 32 s: 3 -> 3", "11.31 s -> 5.66 s, ratio 0.500 (n = 2)",
                     "16.00 s -> 4.00 s, ratio 0.250 (n = 3)", "newly caught: gained", "no longer caught: lost"):
            self.assertIn(part, text)

    def test_share(self):
        text = "\n".join(report.report(self.timed(30, a=1, b=4, c=None, d=None), {"a": "wrong", "c": "right"}))
        self.assertRegex(text, r"all +4 +1 +2 +66.7% +2.00 +4.00")
        self.assertRegex(text, "warning: a .* is listed as harmless")

    def test_files(self):
        results.read_harmless(ROOT / "tests/bugs/harmless-mutants.txt")
        head = "0123456789ab f.c model-labelled\n"
        for text in (head, "  why\n", "0123456789ab f.c\n  why\n", 2 * (head + "  why\n")):
            self.assertRaises(build.Bad, results.read_harmless, self.write("bad", text))
        self.timed(30, a="slow").write(self.home / "bad")
        for text in ((self.home / "bad").read_text(), "", "[]", '{"format": 2}'):
            self.assertRaises(build.Bad, results.read_results, self.write("bad", text))


CHECKOUT = {
    "meson_options.txt": "option('tests', type: 'boolean')",
    "meson.build": "project('mock', 'c', default_options: ['buildtype=debugoptimized'])\n"
                   "executable('octo-sim', 'tools/octo-sim.c',"
                   "link_with: static_library('kernel', 'kernel/node/node.c'))",
    "kernel/node/node.c": """
void unreached(int *count)
{
    *count =
        0;
    *count = __LINE__;
}
int small(int seed)
{
    int result;
    result = seed < 7;
    return result;
}
""",
    "tools/octo-sim.c": r"""
#include <stdio.h>
#include <stdlib.h>
int small(int seed);
int main(int argc, char **argv)
{
    int seed, last;
    for (sscanf(argv[2], "%d..%d", &seed, &last); seed <= last; seed++) {
        if (small(seed) != (seed < 7))
            abort();
        puts("{\"verdict\": \"ok\"}");
    }
}
""",
}


class Command(InFolder):
    def command(self, status, *words):
        return execute(ROOT / "tools/octo-bugs", "--source", ".", "--cpu", "0.2", "--jobs", "2", *words, cwd=self.home,
                       status=status)

    def test_hunt_resume_and_report(self):
        for name, text in CHECKOUT.items():
            self.write(name, text)
        self.assertIn("crash at seed 7", self.command(0, "--generate", "1", "--results", "r").stderr)
        done = self.command(1, "--generate", "50", "--results", "r")
        self.assertNotIn("at seed 7", done.stderr)
        self.assertIn("-    *count = __LINE__;\n+    (void)0;\n", done.stdout)
        self.assertIn("replaced: does not compile 3, gives identical object code 1", done.stdout)
        self.assertEqual(self.command(1, "--report", "r").stdout, done.stdout)

        stored = json.loads((self.home / "r").read_text())["mutants"]
        survivor, = [name for name in stored if not stored[name]["caught_by"]]
        self.write("harmless", f"{survivor} kernel/node/node.c model-labelled\n  It has no caller.\n")
        self.assertIn("no caller", self.command(0, "--mutant", survivor, "--harmless", "harmless").stdout)
        self.assertTrue((self.home / f"build/bugs/octo-sim-{survivor}").exists())

        self.write("kernel/node/node.c", "\n" + CHECKOUT["kernel/node/node.c"])
        self.assertIn("cannot be resumed", self.command(2, "--generate", "50", "--results", "r").stderr)
        self.assertIn("1 of these 1", self.command(0, "--generate", "1", "--baseline", "r").stdout)

    def test_usage(self):
        for words in (["--generate", "0"], ["--generate", "1", "--cpu", "nan"], ["--generate", "1"],
                      ["--report", "absent"]):
            self.command(2, *words)


if __name__ == "__main__":
    unittest.main()
