#!/usr/bin/env python3
"""Tests octo-sim --verify, and what farms of programs call fixed.

usage: test_verify.py BUILD [CLASS]
"""
# Reads: bench/wrong-fixes/
import contextlib
import json
import lzma
import random
import re
import shutil
import signal
import sqlite3
import subprocess
import unittest

from scenario import HERE, TOOLS, Case, execute
from harness import WAIT_SECONDS, Process

# A kill between the two lines leaves a file that the next start refuses.
BUGGY = "[ -s busy ] && echo FATAL: busy && exit 1\nsleep 0.1\necho 1 >busy\necho compacting\nsleep 0.05\n: >busy\nexec sleep 1000\n"
FIXED = BUGGY.replace("exit 1", ": >busy")
STEP = 'steps:\n  - when n1 prints compacting restart it\n'

SAVE = "echo 1 >data; echo data;"
DONE = "echo done;"
TWO_NODES = f"sleep 0.05; %s {DONE}; 2) sleep 0.04; {SAVE} sync;; esac"
LOSS = 'wait by=n1 time=5ms trigger="when any node prints done"\ncrash by=n1 time=5ms fault=power-loss down=10ms'

# The client keeps the set itself. The file `server` decides about each add.
CLIENT = r"""
while read -r line; do
    case $line in
    *add*)
        value=${line##*value\":} type=ok keeps=yes
        value=${value%%[,\}]*}
        . $OCTO_FILES/server
        [ $keeps = yes ] && set="${set:+$set,}$value"
        echo "{\"type\":\"$type\"}" ;;
    *) echo "{\"type\":\"ok\",\"value\":[$set]}" ;;
    esac
done
"""


class Plans(Case):
    def build(self, text):
        (self.folder / "server").write_text(text)

    def plan(self, lines="", name="a.plan"):
        (self.folder / name).write_text(f"octo-plan 2\nscenario test.yaml\nrules 2\nquiet-ns 500000000\n{lines}")

    def minimize(self, lines=""):
        self.plan(lines, "given")
        self.tool("octo-min", "given", "-q", "-o", "a.plan", "--for", 0, status=0)
        return (self.folder / "a.plan").read_text()

    def compaction(self):
        self.scenario(node=". $OCTO_FILES/server", check=":", time="500ms", more=STEP)
        self.build(BUGGY)

    def verify(self, status, pattern, *words, plan="a.plan", search=False):
        output = self.tool("octo-sim", "--verify", plan, *words, *["--no-search"] * (not search), status=status).stdout
        self.assertRegex(output, pattern)
        return output

    def edit(self, old, new):
        text, count = re.subn(old, new, (self.folder / "a.plan").read_text(), flags=re.M)
        self.assertTrue(count, text)
        (self.folder / "a.plan").write_text(text)


class Verify(Plans):
    def test_an_earlier_release_may_have_worded_the_failure_differently(self):
        self.compaction()
        self.minimize("step of=1\n")
        self.edit("^expect crash: .*", "expect crash: the command 'node' on # exits with status # after +-----")
        self.verify(1, "fails differently")
        self.edit(r"^rules \d+", "rules 6")
        self.verify(1, "still fails: in the plan's own run")
        self.build("# It has changed.\n" + BUGGY)
        self.verify(1, "fails differently")

    def test_the_answers(self):
        self.compaction()
        self.minimize("step of=1\n")
        self.build("echo starting\nsleep 0.2\n" + BUGGY)
        self.verify(1, r"^a.plan: still fails: .*\n  failure +crash.*\n.*\n  replay .* --replay a.plan.failed\n$")
        self.assertNotIn("expects", self.tool("octo-sim", "--replay", "a.plan.failed", status=1).stderr)
        self.build(FIXED)
        self.verify(0, r"^a.plan: fixed: failed (\d+) of \1 before, and survived 10 of 10 now; .*no seed was searched\n$")
        self.verify(4, "cannot tell: 2 of 2 tries counted, and 10 have to", "--tries", 2)
        self.build(BUGGY.replace("compacting", "merging"))
        self.verify(4, "cannot tell: no node reached .*compacting.*none of 10 tries counted")
        self.tool("octo-sim", "--replay", "a.plan", "--strict", status=5)

        self.build(BUGGY.replace("exit 1", "echo octo: violated tidy"))
        self.verify(1, "fails differently: .*\n  failure +always: tidy", "--record", "other")
        self.assertIn("\nexpect always: tidy\n", (self.folder / "other").read_text())
        (self.folder / "known").write_text("always: tidy\ncrash: *\n")
        self.verify(4, "cannot tell: a known failure ended the run", "--known", "known", "--tries", 1)
        self.build(BUGGY)
        self.verify(0, "a.plan: known: ", "--known", "known")

        self.build(FIXED)
        for rate, needed in ("19/20", 11), ("10/20", 25), ("1/20", 273), ("1/1000", 13813), ("0/20", 0):
            self.edit(r"^rate \S+", f"rate {rate}")
            self.assertEqual(json.loads(self.verify(4, "cannot_tell", "--json", "--tries", 1))["needed"], needed)
        self.build(BUGGY)
        self.edit(r"^rate \S+", "rate 20/20")
        self.edit("when n1 prints compacting", "when n1 starts")
        self.verify(4, "cannot tell: .*edited after its rate was measured", "--tries", 1)
        self.edit("when n1 starts", "when n1 prints compacting")
        self.edit(r"^step .*\n", "")
        self.verify(4, "cannot tell: .*edited after its rate was measured")
        self.edit(r"^rate .*\n", "")
        self.verify(4, "cannot tell: .*no rate; 'octo-min PLAN' adds one", "--tries", 1)

    def test_triggers_have_to_fire_in_order(self):
        self.scenario(node=". $OCTO_FILES/server", check=":",
                      more="steps:\n" + "".join(f"  - when n1 prints {word} pause it for 1ms\n" for word in ("one", "two")))
        self.plan("step of=1\nstep of=2\n")
        for first, second, answer in ("one", "two", "survived 1 of 1"), ("two", "one", "step 2 came out of order"):
            self.build(f"echo {first}; sleep 0.1; echo {second}; exec sleep 1000\n")
            self.verify(4, answer, "--tries", 1)

    def test_a_change_that_is_synced_now_need_not_be_lost(self):
        self.scenario(node=". $OCTO_FILES/server", check=":", more="steps:\n  - when n1 prints saved power off it for 10ms\n")
        self.build("echo 1 >data; echo 1 >log8; sync data .; echo saved; exec sleep 1000\n")
        for change, answer in (("life=1 what=write path=data", "survived 1 of 1"),
                               ("life=1 what=unlink path=data", '"unlink data", but the node made no such change'),
                               ("life=2 what=write path=data", "never matched"),
                               ("life=1 what=write path=log7", "never matched")):
            self.plan(f"step of=1\nfile-kept by=n1 life=1 what=others\nfile-lost by=n1 {change} nth=1\n")
            self.verify(4, answer, "--tries", 1)

    def test_a_file_with_another_name_is_lost_too(self):
        self.scenario(node=". $OCTO_FILES/server", check=":", more="faults:\n  power-loss: on\ndisk:\n  file-system: xfs\n")
        server = "[ -e data -a ! -s data ] && exit 1\necho 1 >data; echo saved; exec sleep 1000\n"
        self.build(server)
        self.plan('wait by=n1 time=5ms trigger="when any node prints saved"\n'
                  'crash by=n1 time=5ms fault=power-loss down=10ms loses="rename *.new, write data"\n', "given")
        self.tool("octo-sim", "--replay", "given", "--record", "a.plan", status=1)
        self.build(server.replace("data", "store"))
        self.verify(1, "still fails: in a try that loses more changes", "--tries", 1)
        self.tool("octo-sim", "--replay", "a.plan.failed", status=1)
        self.build(server.replace("data", "store").replace("exit 1", "echo FATAL: empty store && exit 1"))
        self.verify(1, "fails differently: in a try that loses more changes", "--tries", 1)
        self.build("exec sleep 1000\n")
        self.verify(4, 'cannot tell: no node reached "when any node prints', "--tries", 1)

    def test_a_lost_change_that_has_only_moved_is_not_fixed(self):
        """A sync follows each commit, and one of them makes a change. The power fails after the second."""
        for loses, change, check in (("write old", "echo 1 >>old", "-s old"), ("rename old", "mv old new", "-e new"),
                                     ("create new", ": >new", "-e new"), ("unlink old", "rm old", "! -e old"),
                                     ("write new", "echo 1 >old; mv old new", "-s new")):
            def build(commit, sync=":"):
                self.build("[ -e ran ] && exit; : >ran; for n in a b c; do sync; "
                           f"[ $n = {commit} ] && {{ {change.replace(';', f'; {sync};')}; {sync}; echo saved; }}; echo commit $n; done; sync\n")

            with self.subTest(loses):
                self.scenario(setup=": >old", node=". $OCTO_FILES/server", time="100ms",
                              more="faults:\n  crash-at-io: on\ndisk:\n  file-system: posix\n",
                              **{"check-node": f"while read line; do [ \"$line\" != saved -o {check} ] || exit 1; done"})
                build("b")
                self.plan("""wait by=n1 time=5ms trigger="when any node prints 'commit b'"\n"""
                          f'crash by=n1 time=5ms fault=power-loss down=10ms loses="{loses}"\n', "given")
                self.tool("octo-sim", "--replay", "given", "--record", "a.plan", status=1)
                build("a" if loses.endswith("old") else "c")
                self.verify(1, "still fails: in a try that moves the last crash", "--tries", 1)
                self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1)
                build("c", "sync")
                self.verify(4, f'"{loses}", but the node made no such change .*; none of 1 tries counted', "--tries", 1)
                build("b", "sync")
                self.verify(4, "survived 1 of 1", "--tries", 1)

    def test_a_trigger_may_match_more_or_less_often(self):
        self.scenario(node=". $OCTO_FILES/server", check=":")
        harmless = "echo compacting is on\n"
        self.build(harmless + BUGGY)
        self.plan('wait by=n1 time=100ms trigger="when any node prints compacting for the 2nd time"\n'
                  'crash by=n1 time=100ms fault=kill down=10ms\n', "given")
        self.tool("octo-sim", "--replay", "given", "--record", "a.plan", status=1)
        for count in 0, 2, 3:
            self.build(harmless * count + BUGGY)
            self.verify(1, "still fails: in a try that waits for another match", "--tries", 1)
        self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1)
        self.build(harmless + FIXED)
        self.verify(4, "survived 1 of 1", "--tries", 1)

    def test_a_leader_has_to_be_known(self):
        self.scenario(nodes=2, node=". $OCTO_FILES/server", check=":", leader="elected")
        self.plan('wait time=100ms trigger="when any node prints ready"\ncrash by=n1 time=100ms fault=kill down=10ms leader=n1\n')
        for word, answer in ("elected", "survived 1 of 1"), ("chosen", "no node became the 'leader'"):
            self.build(f"[ $OCTO_NODE = 2 ] && echo {word} && echo ready; exec sleep 1000\n")
            self.verify(4, answer, "--tries", 1)

    def test_a_fault_does_not_move_to_a_node_outside_its_target(self):
        self.scenario(nodes=2, node=". $OCTO_FILES/server", check=":", more="schedule:\n  crash-target: n1\n")
        self.build(f"if [ $OCTO_NODE = 2 ]; then {BUGGY} else sleep 0.2; {FIXED} fi\n")
        self.plan('wait by=n1 time=100ms trigger="when any node prints compacting"\ncrash by=n1 time=100ms fault=kill down=10ms\n')
        self.verify(4, "survived 1 of 1", "--tries", 1)

    def test_no_outage_grows_beyond_the_limit_of_the_scenario(self):
        self.build("start=$(date +%s%3N); sleep 0.1; [ $(($(date +%s%3N) - start)) -lt 300 ] && exec sleep 1000; exit 1\n")
        self.plan("pause by=n1 time=50ms for=150ms\n")
        for limit, status, answer in ("200ms", 4, "survived 1 of 1"), ("1s", 1, "in a try with a longer or shorter interval"):
            self.scenario(node=". $OCTO_FILES/server", check=":", more=f"faults:\n  pause: on\nschedule:\n  from: 1ms\n  pause: {limit}\n")
            self.verify(status, answer, "--tries", 1)

    def test_the_last_crashes_of_a_node_are_tried_alone(self):
        """The failure needs a short life, and no or ten long ones before the first of its two crashes."""
        self.scenario(node=". $OCTO_FILES/server", check=":", time="4s", more="schedule:\n  from: 1ms\n")
        self.build(": >>starts; read n <starts; echo $((n += 1)) >starts\n"
                   "[ -s young -a $((n % 10)) = 3 ] && exit 1\necho 1 >young; sleep 0.1; : >young; exec sleep 1000\n")
        crashes = "".join(f"crash by=n1 time={ms}ms fault=kill down=10ms\n" for ms in [*range(1000, 3200, 200), 3050])
        plan = self.minimize(f"quiet-ns 4000000000\n{crashes}")
        self.assertEqual(plan.count("\ncrash "), 2, plan)

    def test_a_fault_at_a_time_is_also_tried_much_later(self):
        self.scenario(node=". $OCTO_FILES/server", check=":")
        self.build(BUGGY.replace("0.1", "0.3"))
        self.plan("crash by=n1 time=330ms fault=kill down=10ms\n", "given")
        self.tool("octo-sim", "--replay", "given", "--record", "a.plan", status=1)
        self.build(BUGGY.replace("0.1", "0.8"))
        self.verify(1, "still fails: in a try that moves the last crash", "--tries", 1)
        self.tool("octo-sim", "--replay", "a.plan.failed", status=1)

    def test_the_cited_operations_have_to_run(self):
        (self.folder / "client").write_text(CLIENT)
        self.scenario(workload="set", invoke=". $OCTO_FILES/client", clients=1, time="500ms")
        self.build('[ $value = 7 ] && [ "$six" ] && keeps=no\n[ $value = 6 ] && six=yes\n')
        plan = self.minimize('op by=c1 time=100ms command="add 6"\nop by=c1 time=200ms command="add 7"\n')
        self.assertIn("\ncites 2 begun on-time delivered written\n", plan)
        self.build("[ $value = 7 ] && keeps=no type=fail\n")
        self.verify(4, "cannot tell: a cited operation reached no node .*add 7", "--tries", 1)
        self.build("[ $value = 6 ] && sleep 0.9\n")
        self.verify(4, "cannot tell: a cited operation began late .*add 7", "--tries", 1)
        self.build("")
        self.verify(0, "fixed")

    def test_the_property_has_to_be_judged(self):
        self.scenario(client=". $OCTO_FILES/server", clients=1, check=":", time="100ms")
        self.build("echo 0 :invoke :write 1; sleep 0.01; echo 0 :ok :write 1\n")
        self.plan("expect linearizable: no order of the operations explains a read\n")
        self.verify(4, "cannot tell: the property 'linearizable' was not judged", "--tries", 1)

    def test_the_assertion_has_to_be_reached(self):
        def asserts(**conditions):
            lines = (json.dumps({"antithesis_assert": {"id": name, "message": name, "assert_type": "always", "hit": True,
                                                       "must_hit": True, "condition": holds}})
                     for name, holds in conditions.items())
            self.build("".join(f"echo '{line}' >>$ANTITHESIS_SDK_LOCAL_OUTPUT\n" for line in lines))

        self.scenario(check=". $OCTO_FILES/server", time="100ms")
        asserts(sort=True, sorted_keys=True, sorted=False)
        self.minimize()
        asserts(sort=True, sorted_keys=True)
        self.verify(4, "cannot tell: no program reached the assertion", "--tries", 1)
        asserts(sorted=True)
        self.verify(0, "fixed")

    def test_a_folder_with_a_bundle_uses_the_programs_of_today(self):
        self.compaction()
        (self.folder / "plans").mkdir()
        self.plan("step of=1\n", "given")
        self.tool("octo-min", "given", "-q", "-o", "plans/a.plan", "--pack", "plans/b.bundle", status=0)
        self.assertNotIn("  hint", self.verify(1, "\n2 plans: 0 fixed, 2 still fails\n$", plan="plans"))
        self.build(FIXED)
        self.tool("octo-sim", "--replay", "plans/b.bundle", status=1)
        self.verify(0, "b.bundle: fixed: .*\n2 plans: 2 fixed\n$", plan="plans")
        self.tool("octo-sim", "--seed", 1, "--ops", 10, "--record", "plans/0.plan", status=0)
        self.verify(4, "0.plan: cannot tell: .*the plan records no failure", "--tries", 1, plan="plans")

    def test_a_changed_scenario_gets_a_hint_and_is_searched(self):
        self.scenario(node=BUGGY, check=":", time="500ms", more=STEP)
        self.minimize("step of=1\n")
        self.scenario(node=BUGGY, check=":", time="500ms", more=STEP + "# a comment\n")
        self.assertNotIn("hint", self.verify(1, "still fails"))
        self.scenario(node=FIXED, check=":", time="500ms", more=STEP)
        self.verify(1, r"still fails.*\n  hint .* differs from /.*/test.yaml; .* begin with '\|'")
        self.verify(1, '"hint":"the plan ran its own copy', "--json")
        self.edit("exit 1", ": >busy")
        self.verify(0, "^a.plan: fixed: .*\n$")
        self.scenario(node=BUGGY, check=":", time="500ms", more=STEP)
        self.verify(0, "fixed: .*\n  hint .* differs from")
        self.verify(1, "still fails: in a try of the plan with today's scenario", search=True)
        self.tool("octo-sim", "--replay", "a.plan.failed", status=1)

    def test_a_node_that_hangs_now_is_not_fixed(self):
        """The wrong fix never gets to the code that fails."""
        self.scenario(node=". $OCTO_FILES/server", check=":", time="100ms", more="steps:\n  - at 50ms terminate n1\n")
        server = "trap '%s' TERM; sleep 1000 & wait\n"
        self.build(server % "echo octo: violated saved; exit")
        self.minimize("step of=1\n")
        self.build(server % "exit")
        self.verify(0, r"^a.plan: fixed: .*\n$", "--fail-on-warning")
        self.build(server % "trap : TERM; while :; do sleep 1000; done")
        self.verify(4, r"cannot tell: n1 did not stop after SIGTERM.*\n  warning .* SIGTERM: n1 in \d+ of \d+ runs\n$")
        self.edit("^rate .*? ", r"\g<0>hangs=1 ")
        self.verify(1, "fixed: .*\n  warning", "--fail-on-warning", "-q")
        result = json.loads(self.verify(4, "cannot_tell", "--json", "--tries", 1))
        self.assertEqual(list(result["warnings"]), ["killed_shutdowns"])
        self.assertTrue(2 <= result["warnings"]["killed_shutdowns"]["n1"] <= result["runs"], result)

    def test_an_empty_folder_gets_a_warning(self):
        (self.folder / "plans").mkdir()
        self.assertIn("warning: nothing was verified", self.tool("octo-sim", "--verify", "plans", "-q", status=0).stderr)

    def test_progress_and_an_interruption_are_reported(self):
        self.scenario(check=":")
        self.plan()
        self.run_seed("--until", 1)  # This skips the test where programs cannot run.
        for words, report in (([], r"^a.plan: interrupted without an answer; survived \d+ of [1-9]\d* tries so far\n$"),
                              (["--json"], r'^{"summary":true,"plans":0,"fixed":0,.*"interrupted":true}\n$')):
            with Process(TOOLS / "octo-sim", "--verify", "a.plan", "--tries", 10000, *words, cwd=self.folder,
                         stderr=subprocess.PIPE, variables={"OCTO_PROGRESS": "0s"}) as verifier:
                self.assertTrue(any(line.endswith(" of 1 tries\n") for line in verifier.stderr))
                verifier.terminate()
                self.assertRegex(verifier.stdout.read(), report)
                self.assertEqual(verifier.wait(WAIT_SECONDS), -signal.SIGTERM)

    def test_bad_input(self):
        self.compaction()
        for header in ("rate 3/2", "rate 0/0", "rate 1/1001", "rate 1", "rate 1/2 plan", "rate 1/2 x=1", "cites 1",
                       "rate 1/2 search=2", "rate 1/2 losses", "rate 1/2 starts=", "rate 1/2" + " code=1" * 9,
                       "rate 1/2\ncites 0", "rate 1/2\ncites 1 soon", "rate 1/2" + "\ncites 1" * 33):
            self.plan(header + "\n")
            self.verify(2, r"invalid: a.plan:\d+: (rate needs|cites follows)")
        self.verify(2, "invalid: cannot read", plan="missing")
        for words in ["--seed", 1], ["--trace", "t"], ["--record", "a.plan"], ["--replay", "a.plan"]:
            self.assertIn("--verify", self.tool("octo-sim", "--verify", "a.plan", *words, status=2).stderr)
        for words in ["--tries", 3], ["--no-search"]:
            self.assertIn("--verify", self.tool("octo-sim", *words, status=2).stderr)

    def test_mutated_headers_are_read_or_refused(self):
        self.compaction()
        draw = random.Random(1)
        for number in range(60):
            words = re.findall(r"\w+|\W", "rate 1/2 succeeded=3 assertion=a plan=b\ncites 1 begun on-time\n")
            for _ in range(2):
                words[draw.randrange(len(words))] = draw.choice([*words, "", "9" * 30, "x" * 200])
            self.plan("".join(words) + "\nthe end\n", f"{number}.plan")
        self.verify(2, "60 plans: 0 fixed, 60 invalid", plan=".")

    def farm(self, status, *words):
        return self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..2", "--jobs", 1, *words, status=status).stdout

    def test_a_farm_asks_the_plans(self):
        self.compaction()
        self.farm(1, "--db", "old.db", "--plans", "plans")
        # Without the step, the seeds pass whether the bug is there or not. The plan has its own scenario.
        self.scenario(node=". $OCTO_FILES/server", check=":", time="500ms")
        self.assertRegex(self.farm(0, "--baseline", "old.db"), r"\[unconfirmed\]\n +2 of its 2 runs.*\n.*--plans")
        asks = ["--baseline", "old.db", "--plans", "plans"]
        self.assertRegex(self.farm(1, *asks, "--junit", "xml", "--html", "html", "--markdown", "md", "--ndjson", "json"),
                         r"\[open\]\n.*\n +plans/.*: still fails")
        for report in "xml", "html", "md", "json":
            self.assertIn(".plan: still fails", (self.folder / report).read_text())
        self.build(FIXED)
        self.assertRegex(self.farm(0, *asks, "--db", "new.db"), r"\[fixed\]\n.*\n.*survived 10 of 10")
        self.build(BUGGY.replace("compacting", "merging"))
        self.assertRegex(self.tool("octo-farm", "report", *asks, "new.db", status=0).stdout,
                         r"\[unconfirmed\]\n.*\n.*cannot tell")

    def test_a_database_of_an_earlier_release_is_a_baseline(self):
        """Release 0.4.0 made it from seeds 1 and 2 of a scenario `test`, whose node is `exit 1`."""
        (self.folder / "old.db").write_bytes(lzma.decompress((HERE / "farm-0.4.0.db.xz").read_bytes()))
        with contextlib.closing(sqlite3.connect(self.folder / "old.db")) as old, old:
            old.execute("UPDATE run SET signature=signature || ' without a message'")  # as it is named today
        self.scenario(node=". $OCTO_FILES/server", check=":", time="100ms")
        self.build("exit 1\n")
        self.minimize()
        (self.folder / "plans").mkdir()
        shutil.move(self.folder / "a.plan", self.folder / "plans")
        self.build("exec sleep 1000\n")
        shutil.copytree(self.folder / "plans", self.folder / "others")
        other = self.folder / "others/a.plan"
        other.write_text(other.read_text().replace("name: test", "name: other"))
        self.assertIn("[unconfirmed]", self.farm(0, "--baseline", "old.db", "--plans", "others"))
        self.assertIn("[fixed]", self.farm(0, "--db", "old.db", "--mended", "--plans", "plans"))


class Refusals(Plans):
    """bench/wrong-fixes has the servers. They acknowledge an add that they could not save or copy."""
    BENCH = HERE.parent.parent / "bench/wrong-fixes"
    CHECK = "if (!saved && VERSION == CORRECT)"
    subject = "full-disk"

    def compile(self, old=CHECK, new=CHECK):
        source = (self.BENCH / f"subjects/{self.subject}.c").read_text()
        self.assertIn(old, source)
        (self.folder / "subject.c").write_text(source.replace(old, new))
        done = execute("cc", "-D_GNU_SOURCE", "-include", "signal.h", f"-I{HERE.parent.parent}", "-o", "subject", "subject.c",
                       self.BENCH / "common.c", cwd=self.folder)
        self.assertEqual(done.returncode, 0, done.stderr)

    def prepare(self, lines, *bug, **keys):
        self.needs("cc")
        self.scenario(node="exec $OCTO_FILES/subject", invoke="exec $OCTO_FILES/subject client", workload="set", clients=1,
                      time="500ms", recovery="1s", **keys)
        self.compile(*bug)
        self.assertRegex(self.minimize(lines), r"\ncites \d begun on-time delivered written\n")

    def test_a_write_may_be_refused_because_of_a_fault(self):
        self.prepare('step of=1\nop by=c1 time=100ms command="add 6"\nstep of=2\n',
                     more="steps:\n  - at 50ms fill disk of n1 for 200ms\n  - at 200ms restart n1\n")
        self.compile(self.CHECK, "if (!saved)")
        self.verify(0, "fixed: .* 1 cited write is no longer acknowledged")
        self.compile(self.CHECK, "if (message->value == 6)")
        self.verify(4, "cannot tell: a cited operation was not acknowledged .*refused even alone and without faults")
        self.compile("if (VERSION == REFUSE_ALL)", "if (true)")
        self.assertNotIn("fixed", self.tool("octo-sim", "--verify", "a.plan", "--no-search").stdout)

    def test_a_server_may_exit_before_it_is_stopped(self):
        fill = "steps:\n  - at 50ms fill disk of n1 for 200ms\n"
        for stop, more in (("step of=2", "  - at 200ms restart n1\n"),
                           ("crash by=n1 time=200ms fault=kill down=10ms", "schedule:\n  from: 1ms\n")):
            with self.subTest(stop):
                self.prepare(f'step of=1\nop by=c1 time=100ms command="add 6"\n{stop}\n', more=fill + more)
                self.compile(self.CHECK, "if (!saved) _exit(1); if (false)")
                self.verify(0, "fixed: .* 1 cited write is no longer acknowledged")
                self.compile(self.CHECK, "if (!saved) signal(SIGALRM, _exit), ualarm(10000, 0); if (false)")
                self.verify(1, "still fails")

    def test_a_write_may_be_refused_because_of_another(self):
        seven = "if (message->value == 7 && set.count == 1)\n return %s;\n" + self.CHECK
        self.prepare('op by=c1 time=100ms command="add 6"\nop by=c1 time=200ms command="add 7"\n', self.CHECK, seven % "true")
        self.compile(self.CHECK, seven % "false")
        self.verify(0, "fixed: .* 1 cited write is no longer acknowledged")

    def test_a_crash_need_not_wait_for_a_write_that_is_refused(self):
        self.subject, version = "lone-primary", "VERSION == CORRECT"
        self.prepare('partition time=50ms fault=partition-symmetric cut=n1/n2 for=200ms\nop by=c1 time=100ms node=n1 command="add 6"\n'
                     "crash by=n1 time=145ms fault=kill down=10ms\n", version, "false", nodes=2, more="schedule:\n  from: 1ms\n")
        self.assertRegex((self.folder / "a.plan").read_text(), r'\nwait .* answers".*\ncrash ')
        self.compile(version, "true")
        self.verify(0, "fixed: .* 1 cited write is no longer acknowledged")
        self.compile("VERSION == WAIT_LONGER", "true")
        self.verify(1, "still fails: in the plan's own run")

    def test_an_answer_that_only_comes_after_the_crash_is_no_fix(self):
        self.prepare('op by=c1 time=100ms command="add 6"\ncrash by=n1 time=120ms fault=kill down=10ms\n',
                     "bool saved = save(&next);", "bool saved = true;", more="schedule:\n  from: 1ms\n")
        self.compile("bool saved = save(&next);", "bool saved = true; sleep_ms(100);")
        self.verify(1, "still fails")


class Search(Plans):
    """The plan has only the first of two values, so only seeds meet the second."""

    def prepare(self):
        self.scenario(check=". $OCTO_FILES/server", time="100ms", more="vary:\n  WAY: [a, b]\n")
        self.build("echo octo: violated tidy")
        own = next(seed for seed in self.seeds_until("the first value") if self.run_seed(seed=seed)["vary"]["WAY"] == "a")
        self.minimize(f"seed {own}\nvary WAY=a\n")

    def test_the_same_failure_in_another_seed_may_be_a_second_bug(self):
        self.prepare()
        self.build("[ $WAY = a ] || echo octo: violated tidy")
        self.verify(0, "fixed: .*no seed was searched")
        self.verify(1, r"still fails: in seed \d+ of today's scenario, .* may be a second bug", search=True)
        self.assertIn("tidy", self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1).stdout)
        (self.folder / "test.yaml").unlink()
        self.verify(1, "of the plan's copy of the scenario", search=True)

    def test_another_failure_has_its_entry_and_is_a_note_for_a_released_plan(self):
        self.prepare()
        self.build("[ $WAY = a ] || echo octo: violated neat")
        entry = re.search(r"  --known +(.*)", self.verify(1, "fails differently: in seed", search=True))[1]
        (self.folder / "known").write_text(entry + "\n")
        shutil.copy(self.folder / "a.plan", self.folder / "b.plan")
        self.verify(0, r"(fixed: .* its own seed and \d+ of 64 other seeds passed; \d+ ended in known failures\n.*){2}2 fixed",
                    "--known", "known", plan=".", search=True)
        self.edit(" search=1", "")
        self.assertIn("another failure: always: neat", self.tool("octo-sim", "--verify", "a.plan", status=0).stderr)

    def test_the_flags_of_a_plan_outlast_an_edit_of_its_scenario(self):
        """Only a seed with the flags of the plan meets the second bug."""
        def write(more):
            self.scenario(node=". $OCTO_FILES/server; exec sleep 1000", check=":", time="100ms",
                          more="vary:\n  WAY: [a, b]\n" + more)
        write("")
        self.build("echo octo: violated tidy")
        self.minimize("nodes 2\nfaults disk\nvary WAY=a\n")
        write("network:\n  latency: 2ms\n")
        self.build("[ $OCTO_NODE$WAY != 2b ] || echo octo: violated tidy")
        self.verify(1, r"still fails: in seed \d+ of today's scenario", search=True)
        self.assertIn("\nnodes 2\nfaults disk\n", (self.folder / "a.plan.failed").read_text())

    def test_a_cited_operation_moves_to_an_event(self):
        """An add is lost for a while after the node has printed a line. The wrong fix shortens that time."""
        (self.folder / "client").write_text(CLIENT)
        self.scenario(node="sleep 0.205; echo loading; exec sleep 1000", workload="set", invoke=". $OCTO_FILES/client",
                      clients=1, time="500ms")
        server = "read up rest </proc/uptime; case $up in *.%s) keeps=no; esac\n"
        self.build(server % "[23]?")
        self.minimize('op by=c1 time=300ms command="add 6"\n')
        self.build(server % "20")
        self.verify(1, "still fails: in a try that moves a cited operation")

    def test_the_answer_depends_on_neither_cores_nor_checkpoints(self):
        (self.folder / "client").write_text(CLIENT)
        self.scenario(node="for n in $(seq 300); do : </dev/null; done; exec sleep 1000", ready="sleep 0.1", workload="set",
                      invoke=". $OCTO_FILES/client", clients=1, time="100ms")
        self.build("keeps=no")
        self.minimize('op by=c1 time=150ms command="add 6"\n')
        self.build("read id </proc/sys/kernel/random/uuid; case $id in [0-7]*) sleep 0.2; type=fail keeps=no; esac\n")
        answer = self.verify(4, r"cannot tell: .*[1-9] of 12 tries counted", "--tries", 12, "--jobs", 3)
        for words in ["--jobs", 1], ["--no-checkpoints"]:
            self.assertEqual(self.verify(4, "cannot tell", "--tries", 12, *words), answer)


class Minimizing(Plans):
    def test_a_sync_is_missing_only_if_its_loss_is_needed(self):
        self.scenario(node="[ -e ran ] && { . $OCTO_FILES/server; exit; }; : >ran; : >data; sync; " + SAVE + DONE, time="100ms",
                      more="faults:\n  crash-at-io: on\n", **{"check-node": ":"})
        for server, needed in ("[ -s data ]", True), ("false", False):
            self.build(server)
            self.assertEqual("missing: fsync of data" in self.minimize(LOSS + "\n"), needed)
            for plan, hinted in ("a.plan", needed), ("given", False):
                self.tool("octo-sim", "--replay", plan, "--trace", "trace", status=1)
                story = self.tool("octo-view", "--story", "-", "trace", status=0).stdout
                self.assertEqual("missing: fsync" in story, hinted, story)
            self.assertRegex(story, r"\n  Fault at .* n1 loses power.*\n  Lost: n1 loses the write")

    def test_a_fault_keeps_the_event_at_which_it_was_aimed(self):
        self.scenario(node=". $OCTO_FILES/server", check=":", time="500ms")
        self.build(BUGGY.replace("echo compacting", "echo compacting; sleep 0.01; echo polling; sleep 0.01; echo idle"))
        plan = self.minimize("""crash by=n1 time=140ms fault=kill down=10ms aim="n1 prints 'polling'"\n""")
        self.assertIn("prints 'polling'", re.search(r"(?m)^wait .*", plan)[0])

    def test_a_disk_error_waits_for_its_event(self):
        """The second write of a checkpoint must not fail. A later build makes more writes before that."""
        self.scenario(node=". $OCTO_FILES/server", check=":", time="100ms",
                      more="faults:\n  disk-write-error: on\nschedule:\n  from: 1ms\n")
        server = ("sleep 0.0%d; for n in %s; do echo $n >>data; done; echo checkpoint; echo a >>data\n"
                  "echo b >>data || %s; echo c >>data; exec sleep 1000\n")
        self.build(server % (1, "1 2", "echo octo: violated whole"))
        self.plan("io-fault by=n1 life=1 what=write path=data nth=4 how=write-failed\n", "given")
        (self.folder / "given").write_text((self.folder / "given").read_text().replace("rules 2", "rules 4"))
        self.tool("octo-min", "given", "-q", "-o", "a.plan", status=0)
        self.assertRegex((self.folder / "a.plan").read_text(),
                         r"\nwait .*prints 'checkpoint'.*\nio-fault by=n1 what=write path=data nth=2 .*from=")
        self.build(server % (3, "1 2 3 4 5", "echo octo: violated whole"))
        self.verify(1, "still fails: in the plan's own run")
        self.tool("octo-sim", "--replay", "a.plan", "--record", "again", "--strict", status=1)
        self.tool("octo-sim", "--replay", "again", "--strict", status=1)
        self.build(server % (3, "1 2 3 4 5", "echo b >>data"))
        self.verify(0, "fixed")
        self.edit("^io-fault by=n1", "io-fault by=n1 life=1")
        self.verify(2, "an io-fault with from= needs")

    def test_an_error_may_come_between_two_waits_of_one_instant(self):
        self.scenario(node="[ -e ran ] && { [ -s data ] || echo octo: violated whole; exec sleep 1000; }; : >ran; sleep 0.01\n"
                           "echo saving; echo a >>data; echo saved; sleep 0.01; echo a >>data; exec sleep 1000",
                      check=":", time="100ms", more="faults:\n  disk-write-error: on\nschedule:\n  from: 1ms\n")
        self.plan('wait by=n1 time=5ms trigger="when n1 prints saving"\n'
                  "io-fault by=n1 what=write path=data from=5ms how=write-failed\n"
                  'wait by=n1 time=5ms trigger="when n1 prints saved"\n'
                  "crash by=n1 time=5ms fault=kill down=10ms\n")
        self.edit("rules 2", "rules 4")
        self.assertIn("whole", self.tool("octo-sim", "--replay", "a.plan", "--strict", status=1).stdout)

    def test_a_plan_that_cannot_show_a_fix_says_what_to_do(self):
        """Only one schedule gives the command this random number."""
        self.scenario(check=". $OCTO_FILES/server", time="100ms")
        self.build("read id </proc/sys/kernel/random/uuid; echo octo: violated tidy $id")
        self.plan()
        self.assertIsNone(json.loads(self.tool("octo-min", "a.plan", "--json", status=0).stdout)["cannot_verify"])
        own = json.loads(self.tool("octo-sim", "--replay", "a.plan", "--json", status=1).stdout)["why"].split()[-1]
        self.build(f"read id </proc/sys/kernel/random/uuid; [ $id != {own} ] || echo octo: violated tidy")
        self.assertRegex(self.tool("octo-min", "a.plan", status=0).stdout, "cannot show a fix.*no other schedule. Minimize")


class Replacements(Plans):
    """The bug writes `data` in place, and the fixes write `new` and rename it. The plans name only `data`."""
    SAVES = "[ -e ran ] && exit; : >ran; exec 2>/dev/null; sync; sleep 0.002; for n in 1 2; do %s; echo $n; sleep 0.005; done"
    CHECK = "last=0; while read n; do last=$n; done; [ $last = 0 ] || { [ -s data ] && read n <data && [ $n -ge $last ]; }"
    FIX = "echo $n >new; sync new; mv new data; sync ."
    AIMED = "in a try that aims the fault at the file's replacement"

    def prepare(self, lines, faults, save="echo $n >data; sync data ."):
        self.scenario(node=". $OCTO_FILES/server", time="100ms", more=f"faults:\n  {faults}: on\nschedule:\n  from: 1ms\n",
                      **{"check-node": self.CHECK})
        self.build(self.SAVES % save)
        self.plan("rules 4\n" + lines, "given")
        self.tool("octo-sim", "--replay", "given", "--record", "a.plan", status=1)

    def answer(self, save, status, pattern, *words):
        self.build(self.SAVES % save)
        self.verify(status, pattern, *words)

    def test_a_power_loss(self):
        self.prepare("""wait by=n1 time=9ms trigger="before any node syncs data for the 2nd time"\n"""
                     'crash by=n1 time=9ms fault=power-loss down=10ms loses="write data"\n', "crash-at-io")
        self.answer(self.FIX, 4, "survived 1 of 1 tries, but the plan has no rate", "--tries", 1)
        for step in "sync new", "sync .":
            self.answer(self.FIX.replace(step, ":"), 1, "still fails", "--tries", 1)
        for late in "echo $n >new; mv new data; sync .; sync", "echo $n >new; sync new; mv new data; echo $n; sync .":
            self.answer(late, 1, "still fails: " + self.AIMED, "--tries", 1)
            self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1)
        self.answer("[ $n = 1 ] && echo 2 >data; sync; " + self.FIX.replace("data", "other"), 4, "no node reached", "--tries", 1)

    def test_a_kill(self):
        self.prepare("""wait by=n1 time=9ms trigger="when any node writes data for the 2nd time"\n"""
                     "crash by=n1 time=9ms fault=kill down=10ms\n", "kill",
                     save=": >data; sleep 0.001; echo $n >>data; sync data .")
        self.answer(self.FIX, 4, "survived 1 of 1 tries, but the plan has no rate", "--tries", 1)
        self.answer(self.FIX.replace("mv", "rm -f data; mv"), 1, "still fails: " + self.AIMED, "--tries", 1)

    def test_a_disk_error(self):
        self.prepare("io-fault by=n1 life=1 what=write path=data nth=2 how=write-failed\n", "disk-write-error",
                     save="echo $n >data || exit 0; sync data .")
        self.answer(self.FIX.replace(">new", ">new || exit 0").replace("new data", "new data || exit 0"), 4,
                    "survived 1 of 1 tries, but the plan has no rate", "--tries", 1)
        self.answer(self.FIX, 1, "still fails: " + self.AIMED, "--tries", 1)
        self.answer(self.FIX.replace(">new", ">new || exit 0"), 1, "still fails: " + self.AIMED, "--tries", 1)

    def test_the_fix_is_confirmed_and_a_new_failure_is_saved(self):
        self.scenario(node=". $OCTO_FILES/server", check=":", time="100ms", more="schedule:\n  from: 1ms\n")
        server = "[ -e id ] || { %s; }\n[ -s id ] || { echo FATAL: empty; exit 1; }\nexec sleep 1000\n"
        save = "sleep 0.01; { sleep 0.03; echo 7; } >"
        self.build(server % (save + "id"))
        plan = self.minimize("""wait by=n1 time=11ms trigger="when any node creates id"\ncrash by=n1 time=11ms fault=kill down=10ms\n""")
        self.assertRegex(plan, r"\nwait .* creates '?id")
        self.build(server % (save + "new; mv new id"))
        self.verify(0, "fixed: .* aimed at the file's replacement")
        self.build(server % ("[ -e new ] && echo FATAL: leftover && exit 1; " + save + "new; mv new id"))
        self.verify(1, f"fails differently: {self.AIMED}\n.*leftover")
        self.assertIn("leftover", self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1).stdout)
        self.assertNotIn("\nrate ", (self.folder / "a.plan.failed").read_text())


class WrongFixes(Plans):
    def store(self, server, lines, system="posix", more="faults:\n  crash-at-io: on\n", **keys):
        """Records a failure of a store that runs once, and prints the names of the files that it has saved."""
        self.scenario(node="[ -e ran ] && exit; : >ran; sync; . $OCTO_FILES/server", time="100ms",
                      more=f"{more}disk:\n  file-system: {system}\n",
                      **{"check-node": "while read name; do case $name in data*|log) [ -s $name ] || exit 1; esac; done"}, **keys)
        self.build(server)
        self.plan(lines, "given")
        self.tool("octo-sim", "--replay", "given", "--record", "a.plan", status=1)

    def still_fails(self, server):
        self.build(server)
        self.verify(1, "still fails: in a try that moves the last crash", "--tries", 1)
        self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1)

    def test_the_plan_of_a_listed_race_names_a_function(self):
        """Its threads are mostly stopped between two locks, where their own functions have no site."""
        self.needs("cc")
        bench = Refusals.BENCH
        done = execute("cc", "-D_GNU_SOURCE", "-O1", "-pthread", f"-I{HERE.parent.parent}", "-DVERSION=BUGGY", "-o", "subject",
                       bench / "subjects/two-races.c", bench / "common.c", cwd=self.folder)
        self.assertEqual(done.returncode, 0, done.stderr)
        shutil.copy(bench / "subjects/two-races.yaml", self.folder / "test.yaml")
        runs = self.tool("octo-sim", "test.yaml", "--seeds", "1..500", "--jobs", 1, "--json", status=1).stdout
        seed = next(run["seed"] for run in map(json.loads, runs.splitlines()) if run["verdict"] == "broken")
        self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", f"{seed}..{seed}", "--jobs", 1, status=1)
        (plan,) = self.folder.glob("found/*/failure.plan")
        self.assertRegex(plan.read_text(), r'(?m)^preemption .*"(count_visit|take_ticket)"')
        self.assertNotIn("cannot show a fix", plan.read_text())

    def test_a_late_sync_is_found_among_harmless_moments(self):
        self.store(SAVE + DONE, LOSS + ' loses="write data*"\n')
        with self.subTest("rare moments come first"):
            self.still_fails("for f in a b c d e f g data1 data2; do : >$f; done; echo 1 >data; sync . ? data;"
                             f"for n in 1 2; do echo 1 >>data$n; echo data$n; sync data$n; done; {DONE}")
        with self.subTest("each commit logs a line"):
            self.still_fails(": >data1; : >data2; : >data3; sync; for n in 1 2 3; do echo 1 >>data$n; echo syncing;"
                             f"[ $n = 2 ] && echo data$n; sync data$n; done; {DONE}")

    def test_a_late_sync_is_found_whatever_form_the_loss_has(self):
        for lines in "", "file-kept by=n1 life=1 what=others\nfile-lost by=n1 life=1 what=write path=data nth=1\n":
            with self.subTest(lines):
                self.store(SAVE + DONE, f"{LOSS}\n{lines}")
                self.still_fails(f"{SAVE} sync data .; {DONE}")

    def test_a_late_sync_is_found_for_another_change(self):
        self.store(SAVE + DONE, LOSS + ' loses="write data"\n')
        with self.subTest("the name"):
            self.still_fails(f"echo 1 >data; sync data; echo data; sync .; {DONE}")
        with self.subTest("another file"):
            self.still_fails(f"echo 1 >data; sync data .; echo 1 >log; echo log; sync log .; {DONE}")
        self.build(f"echo 1 >data; echo 1 >log; sync data .; echo data; {DONE}")
        self.verify(4, "survived 1 of 1", "--tries", 1)

    def test_a_late_sync_is_found_on_another_node(self):
        self.store(f"[ $OCTO_NODE = 1 ] || exit 0; {SAVE} {DONE}", LOSS + ' loses="write data"\n', nodes=2)
        self.still_fails(f"[ $OCTO_NODE = 2 ] || exit 0; {SAVE} sync data .; {DONE}")

    def test_a_late_sync_is_found_before_an_earlier_fault(self):
        self.store(SAVE + DONE + "sleep 1", LOSS.replace("crash by=n1 time=5ms", "pause by=n1 time=5ms for=9ms\ncrash by=n1 time=6ms") +
                   ' loses="write data"\n')
        self.still_fails(f"{SAVE} sync data .; {DONE} sleep 1")

    def test_another_write_does_not_hide_a_wrong_order(self):
        """The check refuses only a file that has the second write and not the first."""
        self.scenario(setup=": >data", node="[ -e ran ] && exit; : >ran; sync; . $OCTO_FILES/server", time="100ms",
                      more="faults:\n  crash-at-io: on\ndisk:\n  file-system: sqlite\n",
                      **{"check-node": "grep -q 1 data || ! grep -q 2 data"})
        self.build(f"for n in 1 2; do echo $n | dd of=data bs=4096 seek=$n conv=notrunc status=none; done; {DONE}")
        self.plan(LOSS + "\nfile-kept by=n1 life=1 what=write path=data nth=1 how=whole\n", "given")
        self.tool("octo-sim", "--replay", "given", "--record", "a.plan", status=1)
        self.build(f"for n in 1 2 3; do echo $n | dd of=data bs=4096 seek=$n conv=notrunc status=none; done; {DONE}")
        self.verify(1, "still fails: in a try that loses other changes", "--tries", 1)
        self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1)

    def test_power_losses_of_one_instant_move_together(self):
        server = f"[ $OCTO_NODE = 1 ] || {{ echo 1 >data; exit; }}; {SAVE}"
        self.store(server + DONE, LOSS + ' loses="write data"\n'
                   'crash by=n2 time=5ms fault=power-loss down=10ms loses="write data"\n', nodes=2)
        self.still_fails(f"{server} sync data .; {DONE}")

    def test_a_node_that_promises_nothing_now_is_not_fixed(self):
        self.scenario(node=". $OCTO_FILES/server", time="100ms", **{"check-node": "! read name || [ -s data ]"})
        self.build("echo data")
        self.minimize()
        self.build("sleep 1000; echo data")
        self.verify(4, "cannot tell: a node promised nothing")
        self.build(SAVE)
        self.verify(0, "fixed")

    def test_a_node_may_hang_if_it_did_when_the_plan_failed(self):
        self.scenario(node="[ -e ran ] && . $OCTO_FILES/server; : >ran; trap '' TERM; while :; do sleep 1000; done", check=":",
                      time="100ms", more="steps:\n  - at 50ms terminate n1\n")
        self.build("echo octo: violated tidy")
        self.assertRegex(self.minimize("step of=1\n"), r"\nrate .* hangs=1 ")
        self.build(":")
        self.verify(0, "fixed")

    def test_a_change_of_the_setup_does_not_count(self):
        self.store(": >data; sync;" + SAVE + DONE, LOSS + ' loses="write data"\n', setup="echo 0 >data")
        self.build(DONE)
        self.verify(4, "the node made no such change", "--tries", 1)

    def test_a_failure_without_the_power_loss_is_reported(self):
        self.store(SAVE + DONE, LOSS + ' loses="write data"\n')
        self.build(f"echo 1 >data; sync data .; {DONE * 4} sleep 0.05; exit 1")
        self.verify(1, "fails differently: in a try without the last crash", "--tries", 1)

    def test_a_fix_has_to_hold_on_the_other_file_systems(self):
        """Only ext4 writes the data of a file before it replaces another."""
        self.store(f"{SAVE} {DONE}", LOSS + ' loses="write data"\n', system="any")
        self.build(f"echo 0 >data; sync; echo 1 >new; mv new data; sync .; echo data; {DONE}")
        for seed in range(1, 40):
            self.edit(r"^seed .*", f"seed {seed}")
            if "file systems: ext4" in self.tool("octo-sim", "--replay", "a.plan").stdout:
                break
        else:
            self.fail("no seed has drawn ext4")
        self.verify(1, "still fails: in a try that loses more changes", "--tries", 1)
        self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1)
        self.edit("file-system: any", "file-system: ext4")
        self.edit("^file-system any", "file-system ext4")
        self.verify(4, "survived 1 of 1", "--tries", 1)

    def test_a_crash_at_an_operation_moves(self):
        self.store(f"{SAVE} mkdir end", "crash-at-io by=n1 life=1 what=mkdir path=end nth=1 how=before down=10ms\n")
        self.still_fails(f"{SAVE} sync data .; mkdir end")

    def test_a_step_moves_but_a_program_may_rely_on_it(self):
        self.scenario(nodes=2, node="[ -e ran ] || { : >ran; . $OCTO_FILES/server; }; [ ! -s busy ]", time="100ms",
                      more="steps:\n  - at 50ms restart all\n", **{"check-node": ":"})
        self.build("echo 1 >busy; exec sleep 1")
        self.minimize("step of=1\n")
        self.build("echo 1 >busy; : >busy")
        self.verify(4, "cannot tell: the failure returns if step 1 (?s:.*) --replay a.plan.failed")
        self.tool("octo-sim", "--replay", "a.plan.failed", "--strict", status=1)
        self.build("sleep 0.07; echo octo: violated restarted")
        self.verify(0, "fixed: .* now; ")

    def test_an_undecided_replay_confirms_nothing(self):
        self.scenario(client="echo 0 :ok :read nil", clients=1)
        (self.folder / "test.yaml").rename(self.folder / "undecided.yaml")
        self.assertEqual(self.run_seed(scenario="undecided.yaml")["verdict"], "undecided")
        (self.folder / "octo-sim").write_text(f"#!/bin/sh\nexec {TOOLS}/octo-sim --scenario undecided.yaml --seed 1\n")
        (self.folder / "octo-sim").chmod(0o755)
        self.scenario(node="echo octo: violated tidy", check=":")
        done = self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..1", "--jobs", 1, status=1,
                         env={"PATH": f"{self.folder}:/usr/bin:/bin"})
        self.assertIn("gives no verdict", done.stdout)

    def test_a_crash_that_loses_nothing_moves_between_two_changes(self):
        for line in LOSS.replace("power-loss", "kill"), LOSS + ' loses=""':
            with self.subTest(line):
                self.store("echo data; { echo done >&3; echo 2; } 3>&1 >data", line + "\n", setup="echo 1 >data")
                self.still_fails(f"echo data; echo 2 >data; sync; {DONE}")

    def test_a_sync_before_any_change_is_a_moment(self):
        self.scenario(node=f"echo busy; sync .; {DONE}", time="100ms",
                      **{"check-node": 'while read line; do last=$line; done; [ "$last" != busy ]'})
        self.plan(LOSS + "\n")
        self.verify(1, "in a try that moves the last crash", "--tries", 1)

    def test_no_variant_fails_after_the_faults_have_to_end(self):
        self.store(SAVE + DONE, LOSS.replace("5ms fault", "6ms fault") + ' loses="write data"\n', more="schedule:\n  to: 50ms\n")
        self.build(f"{DONE} sleep 0.06; {SAVE} {DONE}")
        self.verify(4, "the node made no such change", "--tries", 1)

    def test_no_variant_fails_outside_the_crash_target(self):
        """Only n1, the leader, does not sync."""
        earlier = 'wait time=1ms trigger="when any node leads"\ncrash by=n3 time=1ms fault=kill down=20ms\n'
        for target, first in ("follower", ""), ("turn", earlier):
            with self.subTest(target):
                server = f"case $OCTO_NODE in 1) echo elected; sleep 0.005; {SAVE} sync;; 2) sleep 0.05; %s {DONE}; esac"
                self.store(server % SAVE, first + LOSS.replace("n1", "n2").replace("5ms", "50ms") + ' loses="write data"\n',
                           more=f"schedule:\n  crash-target: {target}\n", nodes=3, leader="elected")
                self.build(server % "echo 1 >data; sync;")
                self.verify(4, "survived 1 of 1", "--tries", 1)

    def fixed_within(self, limit, server, lines, **keys):
        """The server has a late sync where the limit allows no crash, and the bug at `%s`."""
        self.store(server % SAVE, lines + ' loses="write data*"\n', more=f"schedule:\n  {limit}\n", **keys)
        self.build(server % "echo 1 >data; sync; echo data;")
        self.verify(4, "survived 1 of 1 tries, but the plan has no rate", "--tries", 1)

    def test_no_variant_fails_before_the_faults_may_begin(self):
        self.fixed_within("from: 30ms", f"echo 1 >data1; echo data1; {DONE} sync; sleep 0.05; %s {DONE}",
                          LOSS.replace("5ms", "50ms").replace("done", "done for the 2nd time"))

    def test_no_variant_crashes_a_follower_if_the_target_is_the_leader(self):
        self.fixed_within("crash-target: leader", f"case $OCTO_NODE in 1) echo elected; {TWO_NODES}",
                          LOSS.replace("5ms", "50ms"), nodes=2, leader="elected")

    def test_no_variant_crashes_a_second_node_if_the_target_is_the_same(self):
        self.fixed_within("crash-target: same", f"case $OCTO_NODE in 1) [ -e old ] || {{ : >old; rm ran; exit; }}; {TWO_NODES}",
                          "crash by=n1 time=10ms fault=kill down=1ms\n" + LOSS.replace("5ms", "60ms"), nodes=2)

    def test_a_crash_at_an_operation_follows_the_names_of_a_wait(self):
        self.store(f"[ $OCTO_NODE = 2 ] || exit 0; {DONE} {SAVE} mv data old; mv old data", LOSS.splitlines()[0] +
                   "\ncrash-at-io by=n1 life=1 what=rename path=data nth=1 how=before down=10ms\n", nodes=2)
        self.assertIn("\ncrash-at-io by=n2 ", (self.folder / "a.plan").read_text())
        self.tool("octo-sim", "--replay", "a.plan", "--strict", status=1)


if __name__ == "__main__":
    unittest.main()
