#!/usr/bin/env python3
"""Tests the generated mutants of tools/octo-bugs, with stand-ins for the simulator and for the checkout."""
import itertools
import json
import pathlib
import sys
import types
import unittest

from harness import FolderCase, execute

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tools"))
from bugs import build, difference, farm, hunt, probes, process, report, results, rules, survey, trials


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
                                 'octo_step_probe(p, 1); return "a < b";'), set())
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


class Probes(InFolder):
    def test_probes_keep_the_meaning_and_mark_what_ran(self):
        text = """#include <stdio.h>
int main(int a, char **words)
{
    int sum = 0;
    if (a == 1) if (sum) sum = 1000; else sum = 1; else sum = 2000;
    do sum += 2; while (sum < 6);
    for (int i = 0; i < 2; i++) switch (i) { case 1: sum *= 2; break; case 2: sum = 3000; }
#pragma GCC unroll 2
    for (int i = 0; i < 2; i++) continue;
    if (a == 2) return 4000; else if (words) printf("%d %d", sum, __LINE__);
    return 0;
}
"""
        changed, positions = probes.probed("f.c", text)
        layout = probes.Layout({"before.c": [0, 1], "f.c": positions})
        execute("cc", self.write("f.c", changed), self.write("array.c", layout.runtime()), "-o", self.home / "f",
                status=0)
        file = self.write("reached", "\0" * layout.size)
        self.assertEqual(execute(self.home / "f", variables={probes.VARIABLE: str(file)}, status=0).stdout, "14 10")
        missed = {text[mutant.statement:].partition(";")[0] for mutant in rules.mutants_of("f.c", text)
                  if not layout.place(mutant).is_reached(file.read_bytes())}
        self.assertEqual(missed, {"sum = 1000", "sum = 2000", "sum = 3000"})


SIMULATOR = """#!/bin/sh
broken() { echo '{"verdict": "broken", "property": "'$1'", "why": ""}'; exit 1; }
case ${2%..*} in CASES esac
echo '{"verdict": "ok", "hash": "'$hash'"}'
"""


class Hunts(InFolder):
    def outcome(self, mutant, clean="", cpu=20, hang=10, series=None, reaches=lambda trial: 1):
        """The survey says that every clean run passes, and covers `reaches` statements."""
        for name, cases in (("mutant", mutant), ("clean", clean)):
            self.write(name, SIMULATOR.replace("CASES", cases)).chmod(0o755)
        known = types.SimpleNamespace(reference=lambda trial, _: survey.Reference(
            process.Run(hash=""), b"\1" * reaches(trial) + b"\0"))
        return hunt.Hunt("seeds", series or [[trials.Trial("", seed=seed) for seed in range(1, 41)]], 40,
                         process.Limits(cpu, hang, 64), process.Runner(self.home), known, lambda _: self.home / "clean"
                         ).pursue(hunt.Quarry(probes.Place(range(9), 0), lambda _: self.home / "mutant", False))

    def hunt(self, *cases, **limits):
        outcome = self.outcome(*cases, **limits)
        return (outcome.caught_by, outcome.caught_by and int(outcome.where.removeprefix("seed ")),
                [int(name.removeprefix("seed ")) for name in outcome.left_out])

    def test_only_runs_that_reach_the_mutant_are_made_and_compared(self):
        outcome = self.outcome("3) broken x;; 20) hash=other;;", reaches=lambda trial: trial.seed % 10 == 0)
        self.assertEqual((outcome.caught_by, report.verdict("seeds", outcome)), (None, "provoked in 1 of 4 runs"))

    def test_tests(self):
        def outcome(*cases, **limits):
            series = [[trials.Trial("", ("-", name), name=name)] for name in ("a", "ccc", "", "bb")]
            found = self.outcome(*cases, series=series, reaches=lambda trial: len(trial.name), **limits)
            return found.caught_by, found.where, found.runs, found.left_out

        self.assertEqual(outcome("a|bb) exit 1;;"), ("failure", "bb", 2, []))
        self.assertEqual(outcome("ccc) (while :; do :; done); :;;", cpu=0.1, hang=0.3), ("hang", "ccc", 1, []))
        self.assertEqual(outcome("a) exit 1;; bb) mkdir once && exit 1;;", "a) exit 1;;"), (None, "", 3, ["bb", "a"]))

    def test_a_difference_that_no_trace_line_shows(self):
        traces = [self.write(name, f"  1 log {name}\n  2 same\n  3 timer\n") for name in ("old", "new")]
        self.assertEqual(difference.differing_lines(*traces, 3),
                         ["event:    3 timer", "no trace line differs, only bytes or a deadline"])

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


FARM = """
import sqlite3, sys, time
with sqlite3.connect(sys.argv[sys.argv.index("--db") + 1]) as db:
    db.execute("CREATE TABLE run(scenario, seed, verdict, property, why, wall_ns, ended_ms)")
    db.executemany("INSERT INTO run VALUES ('a', ?1, ?2, ?3, '', 5e8, ?1)", RUNS)
time.sleep(SECONDS)
"""


class Farms(InFolder):
    def outcome(self, runs, seconds):
        """The clean simulator fails seed 3."""
        text = FARM.replace("RUNS", repr(runs)).replace("SECONDS", str(seconds))
        self.write("farm", f"#!{sys.executable}{text}").chmod(0o755)
        self.write("clean", SIMULATOR.replace("CASES", "3) broken y;;")).chmod(0o755)
        found = farm.FarmHunt("", "", process.Limits(20, 10, 64), process.Runner(self.home), lambda _: self.home / "clean"
                              ).pursue(hunt.Quarry(probes.Place(range(0), None), lambda _: self.home / "farm", False))
        return found.caught_by, found.where, found.seconds, found.left_out

    def test_the_first_catch_ends_the_farm(self):
        passed = [(1, "ok", None), (2, "broken", "non-vacuous"), (3, "broken", "y")]
        self.assertEqual(self.outcome(passed, 0), (None, "", 1.5, ["a seed 3"]))
        self.assertEqual(self.outcome([(5, "broken", "x"), (4, "crash", None), *passed], 3600),
                         ("crash", "a seed 4", 2.0, ["a seed 3"]))


class Reports(InFolder):
    def timed(self, limit, **times):
        return results.Results(results.Settings(1, [], "", "", limit, 1, 1), len(times), {
            name: results.Result(name, "call", "f.c", 1, "f", "",
                                 {"seeds": results.Outcome(time or 0, caught_by=time and "x")})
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

    def test_scores(self):
        sample = self.timed(30, a=1, b=1, c=1, provoked=None, tested=None, quiet=None, unreached=None, harmless=None)
        sample.budgets = {"tests": "1 s"}
        for name, runs, provoked in (("provoked", 5, 2), ("tested", 5, 0), ("quiet", 5, 0), ("unreached", 0, 0),
                                     ("harmless", 5, 5)):
            sample.mutants[name].hunts.update(seeds=results.Outcome(1, runs, runs, provoked),
                                              tests=results.Outcome(caught_by="failure" if name == "tested" else None))
        text = "\n".join(report.scores(sample, {"harmless": ""}))
        self.assertIn("1 provoked, 2 never provoked, 1 never reached", text)
        self.assertEqual([" ".join(line.split()[-4:]) for line in text.splitlines()[1:]],
                         ["3 of 4 75.0%", "3 of 7 42.9%", "3 of 8 37.5%", "1 of 4 25.0%", "4 of 7 57.1%",
                          "4 of 8 50.0%"])

    def test_results_of_format_1(self):
        def result(name, caught_by, seconds):
            return {"id": name, "rule": "call", "file": "f.c", "line": 1, "function": "f", "diff": "", "seed": 9,
                    "seconds": seconds, "caught_by": caught_by, "why": "", "clean_failures": [4]}

        old = results.read_results(self.write("old", json.dumps({
            "format": 1, "planned": 2, "replaced": {},
            "mutants": {"a": result("a", "x", 2), "b": result("b", None, 30)},
            "settings": {"seed": 1, "under": [], "program": "", "compiler": "", "cpu_seconds": 30, "hang_seconds": 1,
                         "memory_mib": 1}})))
        text = "\n".join([*report.report(old, {}), *report.comparison(self.timed(30, a=1, b=1), old)])
        for part in ("survived 8 seeds", "2 of 2 mutants hunted", "seed 4 was not counted", "within 30 s: 1 -> 2"):
            self.assertIn(part, text)
        self.assertNotIn("provoke", text)

    def test_files(self):
        results.read_harmless(ROOT / "tests/bugs/harmless-mutants.txt")
        head = "0123456789ab f.c model-labelled\n"
        for text in (head, "  why\n", "0123456789ab f.c\n  why\n", 2 * (head + "  why\n")):
            self.assertRaises(build.Bad, results.read_harmless, self.write("bad", text))
        self.timed(30, a="slow").write(self.home / "bad")
        for text in ((self.home / "bad").read_text(), "", "[]", '{"format": 2}', '{"format": 3}'):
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


# Each reset of this checkout has another fate.
FATES = {
    "meson_options.txt": CHECKOUT["meson_options.txt"],
    "meson.build": """project('mock', 'c', default_options: ['buildtype=debugoptimized'])
kernel = static_library('kernel', 'kernel/node/node.c')
executable('octo-sim', 'tools/octo-sim.c', link_with: kernel)
test('one', executable('test_one', 'tests/unit/test_one.c', link_with: kernel), suite: 'unit')
test('one-corpus', executable('replay', 'fuzz/replay.c', link_with: kernel), suite: 'fuzz')
""",
    "kernel/node/node.c": "".join(f"void {name}(int *a)\n{{\n    *a = 0;\n}}\n" for name in (
        "provoked", "quiet", "in_scenario", "in_test", "in_corpus", "unreached")),
    "tests/unit/test_one.c": "void in_test(int *); int main(void) { int a = 1; in_test(&a); return a; }",
    "fuzz/replay.c": "void in_corpus(int *); int main(void) { int a = 1; in_corpus(&a); return a; }",
    "tools/octo-sim.c": r"""
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
void provoked(int *), quiet(int *), in_scenario(int *);
static const char *flag(char **words, const char *name)
{
    while (*words != NULL && strcmp(*words, name) != 0)
        words++;
    return *words != NULL ? words[1] : NULL;
}
int main(int argc, char **argv)
{
    if (flag(argv, "--list-scenarios"))
        return puts("{\"scenario\": \"a\", \"seeds\": 9}\n{\"scenario\": \"b\", \"seeds\": 9}") < 0;
    const char *scenario = flag(argv, "--scenario"), *until = flag(argv, "--until"), *path = flag(argv, "--trace");
    FILE *trace = fopen(path ? path : "/dev/null", "w");
    int seed = atoi(argv[2]), hash = 0, event = 0, wrong = seed == 8;
    while (event < (until ? atoi(until) : 50)) {
        int value = ++event;
        if (seed % 3 == 0 && event == 17)
            provoked(&value);
        fprintf(trace, "%8d value=%d\n", event, value);
        hash += value;
        quiet(&value);
    }
    if (scenario && *scenario == 'b' && (in_scenario(&wrong), wrong))
        abort();
    printf("{\"verdict\": \"ok\", \"hash\": \"%d\", \"events\": %d}\n", hash, event);
}
""",
}


class Command(InFolder):
    def command(self, status, *words):
        return execute(ROOT / "tools/octo-bugs", "--source", ".", "--seeds", "10", "--jobs", "2", *words,
                       cwd=self.home, status=status)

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
        survivor, = [name for name in stored if not stored[name]["hunts"]["seeds"]["caught_by"]]
        self.write("harmless", f"{survivor} kernel/node/node.c model-labelled\n  It has no caller.\n")
        self.assertIn("no caller", self.command(0, "--mutant", survivor, "--harmless", "harmless").stdout)
        self.assertTrue((self.home / f"build/bugs/octo-sim-{survivor}").exists())

        self.write("kernel/node/node.c", "\n" + CHECKOUT["kernel/node/node.c"])
        self.assertIn("cannot be resumed", self.command(2, "--generate", "50", "--results", "r").stderr)
        self.assertIn("1 of these 1", self.command(0, "--generate", "1", "--baseline", "r").stdout)

    def test_fates(self):
        for name, text in FATES.items():
            self.write(name, text)
        self.command(1, "--generate", "6", "--results", "r", "--with", "fuzz")
        done = self.command(1, "--generate", "6", "--results", "r", "--with", "all")
        self.assertIn("  seeds: provoked in 3 of 3 runs\n    seed 3 first differs in event 17\n"
                      "    event:        17 value=0\n"
                      "    clean:        17 value=0\n    mutant:       17 value=17\n", done.stdout)
        for pattern in (r"in quiet\)\n  seeds: never provoked in 10 runs\n",
                        r"in unreached\)\n(  \w+: never reached\n){4}---",
                        r"in in_test\)\n(  .*\n)*  tests: caught by failure at one after .*\n---",
                        r"in in_corpus\)\n.*\n  fuzz: caught by failure at one-corpus after .*\n---",
                        r"in in_scenario\)\n(  .*\n)*  scenarios: caught by crash at b seed 8 ",
                        r"that they provoke +0 of +1 ", r"'tests' catches.* 1 of +5 ", r"together.* 3 of +6 "):
            self.assertRegex(done.stdout, pattern)
        self.assertIn("without its hunt", self.command(2, "--generate", "6", "--results", "r").stderr)

        kept, = (self.home / "build/bugs").glob("survey-*")
        before = kept.read_bytes() + b'\n["torn'
        kept.write_bytes(before)
        done = self.command(1, "--generate", "6", "--with", "all", "--every-hunt")
        self.assertRegex(done.stdout, r"'scenarios' catches.* 1 of +6 ")
        self.assertEqual(kept.read_bytes(), before)

    def test_usage(self):
        for words in (["--generate", "0"], ["--generate", "1", "--cpu", "nan"], ["--generate", "1"],
                      ["--report", "absent"], ["--generate", "1", "--with", "seeds"],
                      ["--generate", "1", "--farm", "--with", "all"]):
            self.command(2, *words)


if __name__ == "__main__":
    unittest.main()
