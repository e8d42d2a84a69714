#!/usr/bin/env python3
"""Tests the stories of real programs. tests/view/test_stories.py has the rules in detail, on written traces.

usage: test_stories.py BUILD [unittest's arguments]
"""
import re
import shutil
import unittest

from scenario import BUILD, HERE, Case, execute

KILL = "octo-plan 2\nscenario test.yaml\nbase calm\nquiet-ns 3000000000\ncrash by=n1 time=1s fault=kill down=100ms\n"
# The lines of a plan, and what a story calls their faults.
NOUNS = {"crash|crash-at-io": "kills? |power loss|stops? with SIGTERM", "pause": r"pauses?\b", "partition": ".*partition",
         "clock": "(shifted|drifting) clock|jump", "client-fault": "(killed|paused) client|clients? cut off",
         "damage|disk|file-fault": "(corrupted|unreadable) sector|(erased|full|slow) disk|failed|write",
         "action": "runs? of the action|changes? of", "release": "upgrade|rollback", "preemption": "(long )?delays? of"}
# The idle thread lets a plan delay the final check too.
RACE = """#include <pthread.h>
#include <unistd.h>
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int total;
int get(void) { pthread_mutex_lock(&lock); int seen = total; pthread_mutex_unlock(&lock); return seen; }
void *add(void *unused) { total = get() + 1; return unused; }
void *idle(void *unused) { pause(); return unused; }
int verify(void) { return get() != 2 && get() != 2; }
int main(void)
{
    pthread_t threads[3];
    for (int i = 0; i < 3; i++)
        pthread_create(&threads[i], 0, i == 0 ? idle : add, 0);
    pthread_join(threads[1], 0);
    pthread_join(threads[2], 0);
    return verify();
}
"""


class Stories(Case):
    def minimize(self, node):
        self.scenario(node=node, check="true", time="3s", more="faults:\n  kill: on\n")
        (self.folder / "long.plan").write_text(KILL)
        return self.tool("octo-min", "long.plan", "--jobs", 1, "--for", 0, "-o", "short.plan", status=0).stdout

    def viewed(self, plan):
        self.tool("octo-sim", "--replay", plan, "--trace", "trace", "--strict", status=1)
        return self.tool("octo-view", "trace", "--story", "-", status=0).stdout

    def test_both_programs_tell_the_warning_that_a_passing_run_lacks(self):
        """Every run warns of its cache, but this one only after the fault."""
        report = self.minimize("""
            say() { for word in a b c d e f g h i j k l m n o p q r s t u v w x y z; do echo "INFO $1 part $word"; done; }
            [ -e ran ] || { : >ran; sleep 1.2; echo WARN the cache is cold; rm ran; exec sleep 99; }
            sleep 1.2; echo WARN the cache is cold; say opens; echo WARN the index is rebuilt; say checks
            echo octo: violated x y; exec sleep 99""")
        story = report.split("What happens:\n")[1]
        self.assertEqual(set(re.findall(r"WARN (.*)", story)), {"the index is rebuilt"})
        self.assertEqual(self.viewed("short.plan"), story)
        plan = (self.folder / "short.plan").read_text()
        (self.folder / "bare.plan").write_text(re.sub(r"\nroutine .*", "", plan))
        self.assertIn("the cache is cold", self.viewed("bare.plan"))
        (self.folder / "bad.plan").write_text(plan.replace("\nroutine ", "\nroutine ?"))
        self.assertIn("routine needs", self.tool("octo-sim", "--replay", "bad.plan", status=2).stderr)

    def test_a_race_is_blamed_on_its_own_delay_and_not_on_the_final_check(self):
        (self.folder / "race.c").write_text(RACE)
        execute("cc", "-pthread", "-o", "race", "race.c", cwd=self.folder, status=0)
        env = {"OCTO_CACHE": str(self.folder / "cache")}
        found = self.tool("octo-sim", "--jobs", 1, "--seeds", "1..1000", "--stall", 0, "--", "./race", status=1, env=env)
        plan = re.search(r"(?m)^ *saved +(.*)", found.stdout + found.stderr)[1]
        story = self.tool("octo-min", "--jobs", 1, plan, "-o", "short.plan", status=0, env=env).stdout.split("What happens:\n")[1]
        self.assertRegex(story, r"Fault at .* is delayed .*\badd\b.*\n  Look at: .*\badd\b")
        self.assertNotIn("verify", story)
        self.assertEqual(self.viewed("short.plan"), story)

    def test_the_headline_of_a_stored_plan_has_its_faults_and_no_others(self):
        """A run that passes is told as if it failed at its end. The faults of two plans are those of their scenarios."""
        plans = [plan for plan in sorted(HERE.parent.glob("released/*/*/*.plan")) if not re.match("steps|permanent", plan.name)]
        self.assertGreater(len(plans), 10)
        for plan in plans:
            with self.subTest(plan):
                self.tool("octo-sim", "--replay", self.with_own_tools(plan) if plan.parent.name == "plans" else plan,
                          "--trace", self.folder / "trace", cwd=plan.parent)
                trace = re.sub(r"verdict  ok\n", "verdict  broken always event=1: wrong\n", (self.folder / "trace").read_text())
                story = self.tool("octo-view", "-", "--story", "-", input=trace, status=0).stdout.replace("\n  Also: ", "; ")
                self.assertNotRegex(story, "trigger|has the fault")
                groups = [group for group in re.match(r"  Failure: .*\n  Faults: (?:\(perhaps not all needed\) )?(.*)", story)[1].split("; ")
                          if "in the final check" not in group and not group.startswith(("none", "only a short time limit"))]
                for word, noun in NOUNS.items():
                    lines = re.findall(rf"(?m)^(?:{word}) (.*)", plan.read_text())
                    told = " ".join(group for group in groups if re.match(rf"\d+ ({noun})", group))
                    self.assertEqual(bool(told), bool(lines), f"{word} in {groups}")
                    if word in ("crash|crash-at-io", "pause"):
                        nodes = [] if re.search(r" programs nodes=.* test\n", trace) else re.findall(r"by=(n\d+)", " ".join(lines))
                        self.assertEqual(set(re.findall(r"\bn\d+", told)), set(nodes), groups)
                self.assertEqual([group for group in groups if not re.match(rf"\d+ ({'|'.join(NOUNS.values())})", group)], [])

    def test_each_disk_error_is_told_with_its_file_and_function(self):
        """A run with many faults has no lead, so each is told as if it were minimized."""
        shutil.copy(BUILD / "tests/store", self.folder)
        for mistake, words in (("ignores-sync-errors", r"fsync of (log|new) fails with EIO"),
                               ("takes-open-errors-for-no-log", "open of log fails with EMFILE"),
                               ("takes-read-errors-for-the-end", "read of log fails with EIO"),
                               ("takes-map-errors-for-no-log", "mmap of log fails with ENOMEM")):
            with self.subTest(mistake):
                self.scenario(mix="swarm", node=f"MISTAKE={mistake} exec $OCTO_FILES/store", workload="store", time="300ms",
                              more="edition: 2\n")
                run = self.failing_run("consistency: .*", "--record", "plan")
                self.assertEqual(self.run_seed("--trace", "trace", seed=run["seed"])["hash"], run["hash"])
                self.tool("octo-sim", "--replay", "plan", "--trace", "trace", "--strict", status=1)
                trace = re.sub(r"(.* )verdict  broken", r"\1minimized plan\n\g<0>", (self.folder / "trace").read_text())
                story = self.tool("octo-view", "-", "--story", "-", input=trace, status=0).stdout
                self.assertRegex(story, rf"(?s)Look at: where n1 [^\n]*, in [^\n]*\b(main|serve)\b.*(n1's|its) {words}")

    def test_a_plan_that_is_not_minimized_blames_only_the_loss_that_the_failure_names(self):
        plan = (KILL.replace("kill", 'power-loss loses="write db.1"') +
                "".join(f"crash by=n2 time={1200 + 100 * i}ms fault=kill down=20ms\n" for i in range(14)))
        (self.folder / "plan").write_text(plan)
        for named in True, False:
            self.scenario(nodes=2, check="true", time="3s", more="faults:\n  kill: on\n  power-loss: on\n", node=f"""
                [ -e db.1 ] || {{ : >db.1; sync; echo x >>db.1; exec sleep 99; }}
                [ -s db.1 ] && exec sleep 99
                sleep 1.8; echo "error: {'db.1' if named else 'the store'} is empty"; exit 1""")
            story = self.viewed("plan")
            self.assertRegex(story, r"ms  n1 loses power\n.* ms  n1 loses the write of 2 bytes at 0 of db.1")
            self.assertEqual(re.findall(r"(?m)^  (?:Fault at .*?|Lost|Look at): (\w+ \w+ \w+)", story),
                             ["n1 loses power", "n1 loses the", "where n1 writes"] if named else [], story)

    def test_the_trace_names_the_functions_of_python_that_make_a_call(self):
        self.needs("/usr/bin/python3")
        (self.folder / "db.py").write_text("import os\ndef save():\n    os.fsync(os.open('db', os.O_CREAT))\nsave()\n")
        self.scenario(node="python3 -SE $OCTO_FILES/db.py; exec sleep 9", check="true", more="faults:\n  power-loss: on\n")
        self.assertEqual(self.run_seed("--trace", "trace")["hash"], self.run_seed()["hash"])
        self.assertRegex((self.folder / "trace").read_text(),
                         r"caller n1 fsync in save at db.py:3 <- <module> at db.py:4\n.* file +sync db\n")

    def test_the_trace_has_what_a_client_does_with_a_connection(self):
        shutil.copy(BUILD / "tests/reset-calls", self.folder)
        self.scenario(node="exec $OCTO_FILES/reset-calls sink",
                      check=r"""bash -c 'exec 3>/dev/tcp/n1/7000; printf "a\0\1b\r\n" >&3; exec 3>&-'""")
        self.run_seed("--trace", "trace", "--calls")
        self.assertEqual(re.findall(r"socket c1 port=\d+ (.*)", (self.folder / "trace").read_text()),
                         ["connects to n1", "sends to n1 'a.b '", "closes its connection to n1"])

    def test_a_write_that_overtakes_a_change_of_size_is_told(self):
        for size, verb, noun in (9000, "extends", "extension"), (10, "truncates", "truncation"):
            self.scenario(setup="seq 99 >db", node=f"truncate -s {size} db; echo x 1<>db; exec sleep 9", time="3s",
                          more="disk:\n  file-system: posix\n", **{"check-node": "false"})
            (self.folder / "plan").write_text(KILL.replace("kill", 'power-loss loses="truncate db"'))
            self.assertRegex(self.viewed("plan"),
                             rf"(?s){verb} db.* loses the {noun} of db, [^\n]*; keeps the write of 2 bytes at 0 of db\n")

    def test_steps_are_told_with_their_triggers_links_and_ends(self):
        self.scenario(node="sleep 1; echo compacts; sleep 2; echo octo: violated x y; exec sleep 99", check="true", nodes=3,
                      time="4s", more="steps:\n  - 100ms after n2 prints compacts cut it from n3 for 500ms\n"
                                      "  - at 1200ms cut n1 from the others\n  - at 2s heal\n")
        self.run_seed("--trace", "trace")
        self.assertRegex(self.tool("octo-view", "trace", "--story", "-", status=0).stdout,
                         r"(?s)100 ms after n2 prints 'compacts', a partition separates n2 from n3 until 16\d\d ms\n"
                         r".* separates n1 from n2 and n3 until 2000 ms\n")

    def test_a_restarted_leader_is_shown_as_one_only_when_it_says_so_again(self):
        self.scenario(node="echo starts; echo wins; echo wins; exec sleep 99", leader="wins", check="true", time="3s",
                      more="faults:\n  kill: on\n")
        (self.folder / "plan").write_text(KILL)
        rows = [line.split() for line in self.tool("octo-sim", "--replay", "plan", "--trace", "-", "-q", status=0).stdout.splitlines()]
        self.assertEqual([f"{row[3]} {row[5]}" for row in rows if row[5] in ("boot", "log", "leader")],
                         ["F boot", "F log", "F log", "L leader", "L log"] * 2)

    def test_a_wide_interval_is_not_marked_as_a_point(self):
        """Long after the last event that the search can try, the order of processes decides."""
        self.scenario(node="sleep 0.5; order=$(for n in 1 2 3 4 5; do echo -n $n & done; wait); echo order $order; "
                           "[ $order != $(cat $OCTO_FILES/wrong) ] || echo octo: violated x y; exec sleep 99", check="true")
        (self.folder / "wrong").write_text("00000")
        for seed in self.seeds_until("a rare order"):
            order = self.output("n1", seed=seed).split()[-1]
            if order[0] in "23" and sorted(order[2:]) != list(order[2:]):
                break
        (self.folder / "wrong").write_text(order)
        report = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "--jobs", 1, "--for", 0, status=0).stdout
        after, until = map(float, re.search(r"point of no return: between (\S+) and (\S+) ms", report).groups())
        self.assertLess(after + 10, until)
        self.assertNotRegex(report, "no-return-ns|-- point")


if __name__ == "__main__":
    unittest.main()
