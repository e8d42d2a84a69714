#!/usr/bin/env python3
"""More logging leaves the schedule as it is, and `--env` turns it on.

Usage: test_logging.py BUILD [TEST...]
"""
import json
import re
import shlex
import unittest

from scenario import Case, execute

TURNS = r"""
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
static char order[64];
static int count, lines;
static void *take_turns(void *name)
{
    for (int turn = 0; turn < 10; turn++) {
        usleep(1000);
        for (int line = 0; line < (turn == 1 ? lines : lines > 0); line++)
            write(1 + line % 2, "debug\n", 6);
        order[count++] = *(char *)name;
    }
    return NULL;
}
int main(void)
{
    pthread_t threads[4];
    lines = getenv("LINES") != NULL ? atoi(getenv("LINES")) : 0;
    for (int i = 0; i < 4; i++)
        pthread_create(&threads[i], NULL, take_turns, &"abcd"[i]);
    for (int i = 0; i < 4; i++)
        pthread_join(threads[i], NULL);
    printf("order=%s\n", order);
}
"""


class Schedule(Case):
    def compile(self):
        self.needs("cc")
        (self.folder / "turns.c").write_text(TURNS)
        self.assertEqual(execute("cc", "-w", "-pthread", "-o", "turns", "turns.c", cwd=self.folder).returncode, 0)
        self.scenario(check="exec $OCTO_FILES/turns", preemption="off", time="100ms")

    def order(self, seed, lines):
        """Returns the order of the threads, and the time at which they have ended."""
        (self.folder / "plan").write_text(f"octo-plan 2\nscenario test.yaml\nseed {seed}\nrules 7\nbase seeded\n")
        trace = self.tool("octo-sim", "--replay", "plan", "--env", f"LINES={lines}", "--trace", "-", status=0).stdout
        self.assertEqual(trace.count("debug"), lines and 4 * (lines + 9))
        return re.search(r"(\d+\.\d+) .*order=([a-d]{40})", trace).groups()

    def test_lines_move_no_thread(self):
        self.compile()
        silent, talkative = ([self.order(seed, lines) for seed in range(1, 5)] for lines in (0, 150))
        self.assertEqual(silent, talkative)
        self.assertGreater(len({order for _, order in silent}), 1)

    def test_time_passes_in_a_loop_that_only_prints(self):
        self.scenario(check="while :; do echo busy; done & sleep 0.003; kill $!", time="100ms")
        self.assertGreater(self.output().count("busy"), 1000)


class Variables(Case):
    def test_every_command_gets_them(self):
        say = 'echo "$A|$TZ|$B"'
        self.scenario(more="vary:\n  A: [varied]\n", node=f"cat once; {say}; exec sleep 9", check=say,
                      **{"setup-once": f"{say} > once"})
        self.run_seed("--env", "A=first", "--env", "TZ=", "--env", "A=last", "--env", "B=x=y", "--keep", "kept")
        self.assertEqual((self.folder / "kept/n1.log").read_text(), 2 * "last||x=y\n")
        self.assertEqual((self.folder / "kept/c1.log").read_text(), "last||x=y\n")

    def test_plans_bundles_and_the_printed_command_repeat_the_run(self):
        self.scenario(check='echo "$A$B"; test -z "$A"')
        run = self.run_seed("--env", "A='x' # 5% ", "--env", "B=" + "'" * 205, "--record", "plan", "--pack", "bundle")
        self.assertEqual(run["verdict"], "broken")
        for words in ["--replay", "plan"], ["--replay", "bundle"], shlex.split(run["replay"])[1:]:
            again = json.loads(self.tool("octo-sim", *words, "--json", status=1).stdout)
            self.assertEqual(again["hash"], run["hash"])
        for name in "plan", "bundle":
            self.tool("octo-sim", "--replay", name, "--env", "A=", "--strict", status=0)
        self.tool("octo-sim", "--replay", "plan", "--env", "C=1", status=1)

    def test_bad_ones_are_refused(self):
        self.scenario(check="true")
        bad = ["A"], ["=1"], ["1A=1"], ["OCTO_NODE=2"], ["A=" + "x" * 206], [f"A{i}=" for i in range(9)]
        for settings in *bad, ["A=\n"]:
            words = [word for setting in settings for word in ("--env", setting)]
            self.assertIn("NAME=VALUE", self.tool("octo-sim", "--scenario", "test.yaml", *words, status=2).stderr)
        for settings in *bad, ["A=%"], ["A=%4"], ["A=%zz"], ["A=%00"], ["A=%0A"]:
            (self.folder / "plan").write_text("octo-plan 2\nscenario test.yaml\n" + "".join(f"env {s}\n" for s in settings))
            self.assertIn("NAME=VALUE", self.tool("octo-sim", "--replay", "plan", status=2).stderr)
        self.assertIn("host: programs", self.tool("octo-sim", "--env", "A=1", status=2).stderr)


if __name__ == "__main__":
    unittest.main()
