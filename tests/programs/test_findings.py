"""--findings (docs/searching.md), against mistakes.c. With --seeds and one job, its list does not depend on time."""
import base64
import json
import re
import shutil
import signal
import unittest

from scenario import BUILD, TOOLS, Case
from harness import wait_for

LOST = "an acknowledged write is lost"
# Each mistake has a pattern for its title, and one for the faults that its entry has to name.
MISTAKES = {
    "expires": (LOST, "step of a clock"),
    "drops": (LOST, "SIGTERM"),
    "ignores": (LOST, "failed write of journal|full disk"),
    "forgets": (LOST, "partition"),
    "unsynced": (LOST, "lost write of journal"),
    "flag": ("file is empty", r"failed write of flag\.new|full disk"),
    "resets": ("a client has gone away", "reset"),
    "watchdog": ("the watchdog has expired", "pause"),
}


def by_number(defects):
    return sorted(defects, key=lambda one: one["number"])


class Findings(Case):
    def system(self, *mistakes, nodes=1):
        for program in "workloads", "mistakes":
            shutil.copy(BUILD / "tests" / program, self.folder)
        self.mistakes(*mistakes)
        self.scenario(nodes, "edition: 2\n", "swarm", **{
            "node": f"read list <$OCTO_FILES/list; exec $OCTO_FILES/mistakes {nodes} $list",
            "invoke": "exec $OCTO_FILES/workloads invoke", "workload": "set", "functions": "add, read", "load": "20/s",
            "time": "4s", "recovery": "5s", "survives": "clock-step", "last-restart": "on", "long-outage": "off"})

    def mistakes(self, *names):
        (self.folder / "list").write_text(" ".join(names) + "\n")

    def find(self, seeds, *words, status=1, folder="found", **how):
        """Returns the list in the order of its numbers, and keeps the whole summary."""
        done = self.tool("octo-sim", "test.yaml", "--findings", folder, "--seeds", seeds, "--jobs", 1, "--json", *words,
                         status=status, **how)
        self.summary, self.notes = json.loads(done.stdout), done.stderr
        return by_number(self.summary["defects"])

    def entries(self, defects, mistake):
        title, needs = MISTAKES[mistake]
        return [one for one in defects if re.search(title, one["title"]) and re.search(needs, one["needs"] or "")]

    def refusal(self, *words):
        return self.tool("octo-sim", *words, status=2).stderr


class Mistakes(Findings):
    def five(self, nodes, kept, fixed, batch):
        """Three batches of seeds cost less than three CPU minutes, with their minimizing."""
        self.system(*kept, *fixed, nodes=nodes)
        for seeds in batch, 2 * batch, 3 * batch:
            defects = self.find(f"{seeds - batch + 1}..{seeds}")
            self.assertLess(self.summary["broken"], batch / 3)
            if all(self.entries(defects, mistake) for mistake in kept + fixed):
                break
        self.assertLessEqual(len(defects), 7, defects)
        for mistake in kept + fixed:
            self.assertTrue(self.entries(defects, mistake), f"{mistake}: {defects}")
        self.assertEqual({one["stage"] for one in defects}, {"minimized"})
        self.mistakes(*kept)
        defects = self.find(f"{seeds + 1}..{seeds + 4}")
        # A plan may reach `flag` only through `ignores`, which must not close it.
        for mistake in kept + fixed:
            self.assertEqual({one["status"] for one in self.entries(defects, mistake)},
                             {"fixed" if mistake in fixed else "open"}, f"{mistake}: {defects}")

    def test_a_server_with_five(self):
        self.five(1, ["expires", "flag", "resets"], ["drops", "ignores"], 160)

    def test_a_cluster_with_five(self):
        self.five(3, ["forgets", "drops", "flag"], ["unsynced", "watchdog"], 96)

    def test_correct_systems_have_no_entry(self):
        for nodes in 1, 3:
            self.system(nodes=nodes)
            self.assertEqual(self.find("1..32", "--jobs", 2, status=0, folder=f"found-{nodes}"), [])
            self.assertEqual((self.summary["runs"], self.summary["ok"]), (32, 32))

    def test_an_avoid_line_excuses_only_its_own_defect(self):
        self.system("drops")
        (drops,) = self.find("1..32")
        (self.folder / "known.txt").write_text(f"avoid {drops['plan']}\n")
        self.assertEqual([one["status"] for one in self.find("33..48", "--known", "known.txt", status=0)], ["known"])
        self.mistakes("drops", "unsynced")
        defects = self.find("1..48", "--known", "known.txt", folder="other")
        self.assertEqual(defects, self.entries(defects, "unsynced"))
        (self.folder / "known.txt").write_text("consistency: lost\n")
        self.assertEqual(self.find("1..32", "--known", "known.txt", folder="third", status=0), [])
        self.assertGreater(self.summary["known"], 0)


class Folders(Findings):
    def defect(self):
        self.system("unsynced")
        (defect,) = self.find("1..8")
        return (self.folder / defect["plan"]).parent

    def test_a_defect_has_its_files_and_can_be_moved_and_fixed(self):
        home = self.defect()
        self.assertEqual(sorted(path.name for path in home.iterdir()), ["failure.plan", "report.md", "run.html"])
        report = (home / "report.md").read_text()
        self.assertEqual(re.findall("(?m)^## (.*)", report), ["Version", "Expected", "Observed", "Steps", "Cause", "Evidence"])
        self.assertRegex(report, r"(?s)^# An acknowledged write is lost\n.*TO ADD.*loses power.*other schedules")
        self.assertIn("point of no return", report)
        plan = (home / "failure.plan").read_text()
        self.assertEqual([line.split()[0] for line in re.findall("(?m)^(?:op|crash) .*", plan)], ["crash", "op"], plan)
        self.assertNotIn("lacks-extras", (self.folder / "found/state.txt").read_text())
        page = (self.folder / "found/index.html").read_text()
        self.assertNotRegex(page, "<script|https?:")
        for link in re.findall('href="([^#"]+)"', page):
            self.assertTrue((self.folder / "found" / link).is_file(), link)
        moved = self.folder / "moved"
        moved.mkdir()
        for name in "found", "test.yaml", "list", "mistakes", "workloads":
            (self.folder / name).rename(moved / name)
        self.folder = moved
        self.tool("octo-sim", f"found/{home.name}/failure.plan", "--strict", status=1)
        scenario = self.folder / "test.yaml"
        scenario.write_text(scenario.read_text().replace(" $list", ""))
        self.assertEqual([one["status"] for one in self.find("9..10", status=0)], ["fixed"])
        scenario.write_text(scenario.read_text().replace("mistakes 1", "mistakes 1 $list"))
        self.assertEqual([one["status"] for one in self.find("11..12")], ["open"])

    def test_a_node_that_does_not_start_again_gets_one_early_crash_of_the_leader(self):
        self.system()
        self.scenario(3, "faults:\n  power-loss: on\nsteps:\n  - at 100ms pause n1 for 10ms\n", **{
            "node": """if [ -e started ]; then [ -s epoch ] || { echo 'fatal: the epoch is empty'; exit 1; }
                else echo 1 >epoch; : >started; sync started .; fi
                [ $OCTO_NODE = 2 ] && echo leading; exec $OCTO_FILES/mistakes 3""",
            "invoke": "exec $OCTO_FILES/workloads invoke", "workload": "set", "functions": "add, read", "load": "20/s",
            "leader": "leading", "time": "4s", "last-restart": "off"})
        (defect,) = self.find("1..6")
        self.assertRegex(defect["needs"], r"^a power loss \(lost \w+ of epoch\)$")
        self.assertEqual((defect["failed"], defect["tries"]), (10, 10))
        plan = (self.folder / defect["plan"]).read_text()
        self.assertEqual(re.findall(r"(?m)^(crash by=n\d|op) ", plan), ["crash by=n2", "op"], plan)

    def test_edited_files_stay_and_a_deleted_defect_is_forgotten(self):
        home = self.defect()
        edited = {path: path.read_text() + "# mine\n" for path in [*home.iterdir(), self.folder / "found/index.html"]}
        for path, text in edited.items():
            path.write_text(text)
        self.mistakes()
        self.assertEqual([one["status"] for one in self.find("9..10", status=0)], ["fixed"])
        self.assertEqual({path: path.read_text() for path in edited}, edited)
        shutil.rmtree(home)
        self.assertEqual(self.find("11..12", status=0), [])
        self.assertRegex(self.notes, "defect 1 .* is dismissed")

    def test_wrapped_errors_share_an_entry_and_markup_stays_text(self):
        self.scenario(check="true", node="n=$(($(od -An -N1 -tu1 /dev/urandom) % 2)); sleep 0.2; [ $n = 0 ] && a='cannot start' || "
                           "a='failed to open the store'; echo \"error: $a: the flag is empty; <script>*x*\"; exit 1")
        plain = self.tool("octo-sim", "test.yaml", "--seeds", "1..48", "--keep-going", "--json", status=1).stdout
        *runs, summary = map(json.loads, plain.splitlines())
        self.assertEqual((len({run["signature"] for run in runs}), len(summary["failures"])), (2, 1))
        (defect,) = self.find("1..48")
        self.assertEqual((defect["title"], defect["runs"]), ("a node exits: the flag is empty", 48))
        page = (self.folder / "found/index.html").read_text()
        self.assertIn("&lt;script&gt;", page)
        self.assertNotIn("<script", page)
        report = (self.folder / defect["plan"]).with_name("report.md").read_text()
        self.assertEqual([line for line in report.splitlines() if "<script>" in line and line[:4] != "    "], [])

    def test_it_continues_after_a_signal(self):
        self.system()
        self.find("1..1", status=0)  # After so short a range, the seeds come in ascending order.
        self.mistakes("unsynced")
        words = ["test.yaml", "--findings", "found", "--for", "1h"]
        state, last = self.folder / "found/state.txt", 2
        for number in signal.SIGKILL, signal.SIGINT:
            search = self.spawn(TOOLS / "octo-sim", *words, "--jobs", 2, "--json")
            runs = lambda: int(re.search(r"(?m)^runs (\d+)", state.read_text())[1])  # noqa: E731
            before = runs()
            wait_for(lambda: runs() > before and list(self.folder.glob("found/*/failure.plan")), "a plan")
            self.assertIn("in use", self.refusal(*words))
            search.send_signal(number)
            output = search.communicate()[0]
            self.assertEqual(search.returncode, -number)
            if number == signal.SIGINT:
                summary = json.loads(output)
                self.assertTrue(summary["interrupted"])
                self.assertEqual(summary["first"], last)
            last = int(re.search(r"next-seed (\d+)", state.read_text())[1])
            self.tool("octo-sim", next(self.folder.glob("found/[0-9]*/failure.plan")), status=1)
        self.assertEqual([one["stage"] for one in self.entries(self.find(f"{last}..{last}"), "unsynced")], ["minimized"])

    def test_a_failure_is_listed_when_no_time_is_left_to_minimize_it(self):
        # Each run computes for far more than a tenth of the time, so none is examined.
        self.scenario(check="true", node="i=0; while [ $i -lt 200000 ]; do i=$((i + 1)); done; echo 'error: it is all over'; exit 1")
        output = self.tool("octo-sim", "test.yaml", "--findings", "found", "--for", "1s", status=1).stdout
        self.assertRegex(output, r"1 unminimized failure in \d+ runs? .*\n +1  a node exits: it is all over +not minimized yet")
        drawn = re.search(r'<script id="run" type="text/plain">(.*?)<', next(self.folder.glob("found/1-*/run.html")).read_text())[1]
        self.assertTrue(b"A plan that is not fully minimized" in base64.b64decode(drawn))
        self.tool("octo-sim", next(self.folder.glob("found/1-*/failure.plan")), status=1)
        self.scenario(check="true")
        self.assertEqual([(one["number"], one["status"]) for one in self.find("99..99", status=4)], [(1, "unverified")])

    def test_a_slow_failure_of_the_last_command_does_not_go_before_the_seeds(self):
        self.scenario(more="vary:\n  PART: [lock, index]\n", time="100ms", check="true", node="""
            read bugs <$OCTO_FILES/list; case "$bugs" in *$PART*)
                i=0; while [ $i -lt 200000 ]; do i=$((i + 1)); done; echo "error: $PART"; exit 1; esac
            exec sleep 1000""")
        self.mistakes("lock", "index")
        (defect,) = self.find("16..16", "--for", "1s")
        self.assertEqual(defect["stage"], "waiting")
        self.mistakes(defect["title"].split()[-1])
        self.find("17..32", "--for", "4s")
        self.assertGreater(self.summary["ok"], 1)

    def test_undecided_runs_are_summed_up(self):
        self.scenario(node="exec sleep 1000", workload="set", invoke="while read line; do echo '{\"type\":\"ok\",\"value\":\"x\"}'; done")
        output = self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", "1..3", status=4).stdout
        self.assertRegex(output, r"undecided 3 runs, as with --seed \d: (?s:.*)no defect in 3 runs, 3 of them without a verdict")

    def test_a_command_gets_an_entry_for_its_race(self):
        shutil.copy(BUILD / "tests/thread-races", self.folder)
        words = ["--findings", "found", "--seeds", "1..12", "--jobs", 1, "--json", "--", "./thread-races", "split-update"]
        cache = {"OCTO_CACHE": str(self.folder / "cache")}
        (defect,) = json.loads(self.tool("octo-sim", *words, status=1, env=cache).stdout)["defects"]
        self.assertEqual(defect["stage"], "minimized")
        self.tool("octo-sim", defect["plan"], status=1, env=cache)

    def exits(self, message):
        self.scenario(check="true", node=f"sleep 0.2; echo 'error: {message}'; exit 1")

    def find_unminimized(self, seeds):
        """The minimizer cannot save a plan, because a folder has that name."""
        work = self.folder / "found/.work"
        (work / "0-failure.plan").mkdir(parents=True)
        if not (self.folder / "found/state.txt").exists():
            (self.folder / "found/state.txt").write_text("octo-findings 1\nscenario test\nend\n")
        defects = self.find(seeds)
        shutil.rmtree(work)
        return defects

    def test_a_seed_that_waits_twice_is_refused_twice(self):
        self.exits("the disk is gone")
        for runs in 1, 2:
            (defect,) = self.find_unminimized("1..1")
            self.assertEqual((defect["stage"], defect["runs"]), ("waiting", runs))
            self.assertIn("cannot be minimized", defect["note"])

    def test_an_unminimized_failure_that_has_changed_is_not_dropped(self):
        self.exits("the disk is gone")
        self.find_unminimized("1..1")
        self.exits("the log is gone")
        old, new = self.find("2..2")
        self.assertRegex(old["note"], "it fails differently: .*the log is gone")
        self.assertEqual((old["status"], new["status"], new["runs"]), ("unverified", "open", 2))
        shutil.rmtree(next(self.folder.glob("found/1-*")))
        self.assertEqual([one["number"] for one in self.find("3..3")], [2])

    def test_deleting_an_unminimized_failure_dismisses_it(self):
        self.exits("the disk is gone")
        self.find_unminimized("1..1")
        state = self.folder / "found/state.txt"
        state.write_text(state.read_text().replace("has-plan 0", "has-plan 1"))
        shutil.rmtree(next(self.folder.glob("found/1-*")))
        self.exits("the log is gone")
        self.assertEqual([(one["title"], one["runs"]) for one in self.find("2..2")], [("a node exits: the log is gone", 1)])

    def test_a_limit_of_a_known_line_excuses_no_other_run(self):
        self.scenario(more="steps:\n  - at 100ms restart n1\n", check="true",
                      node="[ -e mark ] && echo 'error: the mark is there' && exit 1; : >mark; exec sleep 1000")
        (self.folder / "known.txt").write_text("*the mark is there; faults none\n")
        (defect,) = self.find("1..1", "--known", "known.txt")
        self.assertEqual((defect["status"], defect["stage"]), ("open", "minimized"))
        (self.folder / "known.txt").write_text("*the mark is there\n")
        self.assertEqual([one["status"] for one in self.find("2..2", "--known", "known.txt", status=0)], ["known"])

    def test_a_plan_that_fails_differently_is_no_pass(self):
        def fails(message, only=""):
            (self.folder / "node").write_text(f"sleep 0.2; {only} echo 'error: {message}' && exit 1; exec sleep 1000\n")
        self.scenario(check="true", node="exec sh $OCTO_FILES/node")
        fails("cannot start: the disk is gone")
        self.find("1..1")
        (self.folder / "known.txt").write_text("*the log is gone\n")
        fails("cannot open: the disk is gone")
        self.assertEqual([one["status"] for one in self.find("2..2")], ["open"])
        # Only the plan has one node, so the seeds pass.
        self.scenario(2, check="true", node="exec sh $OCTO_FILES/node")
        fails("the log is gone", '[ $OCTO_NODES = 1 ] &&')
        old, new = self.find("3..3")
        self.assertEqual((old["status"], self.summary["broken"]), ("unverified", 0))
        self.assertEqual((new["status"], new["title"]), ("open", "a node exits: the log is gone"))
        self.assertEqual([one["status"] for one in self.find("4..4", "--known", "known.txt", status=4)], ["unverified", "known"])

    def test_a_crash_test_keeps_two_causes_of_one_signature(self):
        # A plan that loses one of the files may shrink to one that loses the other.
        self.scenario(more="edition: 2\nfaults:\n  crash-at-io: on\n  power-loss: on\n", time="100ms", node="""
            [ -e began ] && exec sleep 1000
            : >began; : >alpha; : >beta; sync
            for name in alpha beta alpha beta; do echo x >>$name; echo $name $(wc -c <$name); sleep 0.01; sync; done
            exec sleep 1000""", **{"check-node": "while read name size; do [ $(wc -c <$name) -ge $size ] || exit 1; done"})
        defects = self.find("1..96")
        for name in "alpha", "beta":
            (defect,) = [one for one in defects if name in one["needs"]]
            self.assertEqual(defect["stage"], "minimized")
            self.assertRegex((self.folder / defect["plan"]).read_text(), f"Lost: .* {name}")
            self.assertRegex(defect["title"], f" after .* of {name}")
            self.assertRegex((self.folder / defect["plan"]).with_name("report.md").read_text(), f"^# .* of {name}")
        # The tries of the first plan may now meet the second defect, which does not keep the first one open.
        scenario = self.folder / "test.yaml"
        scenario.write_text(scenario.read_text().replace("echo x >>$name;", "echo x >>$name; [ $name = beta ] || sync;"))
        defects = self.find("97..97")
        self.assertEqual({"beta" in one["needs"]: one["status"] == "open" for one in defects}, {False: False, True: True})

    def test_failures_that_cannot_be_minimized_do_not_fill_the_state(self):
        self.exits("the disk is gone")
        (defect,) = self.find_unminimized("1..20")
        self.assertEqual(defect["runs"], 20)
        self.assertRegex(defect["note"], "^it cannot be minimized: cannot write")
        self.assertLess((self.folder / "found/state.txt").read_text().count("\nwaiting "), 10)
        self.scenario(check="true")
        self.assertEqual([one["status"] for one in self.find("21..21", status=4)], ["unverified"])

    def test_a_value_of_env_is_a_fix(self):
        self.scenario(check="test $MODE = good")
        self.find("1..1", "--env", "MODE=bad")
        self.assertEqual([one["status"] for one in self.find("2..2", "--env", "MODE=good", status=0)], ["fixed"])

    def test_one_test_is_fixed_while_another_still_fails(self):
        def statuses(seeds, *failing):
            (self.folder / "run").write_text("#!/bin/sh\n" + "".join(
                f"echo '=== RUN   {name}'; echo '--- {'FAIL' if name in failing else 'PASS'}: {name} (0.00s)'\n"
                for name in ("TestA", "TestB")) + "echo FAIL; exit 1\n")
            (self.folder / "run").chmod(0o755)
            done = self.tool("octo-sim", "--findings", "found", "--seeds", seeds, "--jobs", 1, "--json", "--", "./run", status=1,
                             env={"OCTO_CACHE": str(self.folder / "cache")})
            return {one["title"]: one["status"] for one in json.loads(done.stdout)["defects"]}
        self.assertEqual(statuses("1..1", "TestA", "TestB"), {"TestA fails": "open", "TestB fails": "open"})
        self.assertEqual(statuses("2..2", "TestB"), {"TestA fails": "fixed", "TestB fails": "open"})

    def test_no_seed_of_a_range_is_skipped(self):
        self.scenario(check="true")
        for seeds, first in ("5..6", 5), ("1..8", 1), ("1..2", 1), ("1..10", 9):
            self.find(seeds, status=0)
            self.assertEqual(self.summary["first"], first, seeds)

    def test_a_new_search_begins_with_a_part_of_four_groups(self):
        self.scenario(check="echo octo: violated $VALUE", ready="true", more="vary:\n  VALUE: [a, b, c, d]\n")
        self.assertEqual([one["runs"] for one in self.find("1..64")], [16] * 4)
        state = self.folder / "found/state.txt"
        text = state.read_text()
        self.assertEqual(re.findall(r"(?m)^(?:next-)?seed (\d+)", text), ["65", "1", "21", "41", "61"])
        # After the seeds 1 to 4, 21 to 24, 41 and 42, a search goes on with the others, or with those of its shorter range.
        for seeds, more in ("1..64", [12, 12, 14, 16]), ("1..20", [12, 4, 0, 0]):
            state.write_text(text.replace("next-seed 65", "next-seed 11"))
            self.assertEqual([one["runs"] - 16 for one in self.find(seeds)], more, seeds)
            self.assertEqual(self.summary["first"], 5, seeds)

    def test_refusals(self):
        self.system()
        words = ["test.yaml", "--seeds", "1..1", "--findings"]
        self.assertIn("--for", self.refusal("test.yaml", "--findings", "found"))
        self.assertIn("--sweep", self.refusal(*words, "found", "--sweep", "other"))
        self.assertIn("other files", self.refusal(*words, "."))
        self.assertIn("Not a directory", self.refusal(*words, "list"))
        self.find("1..1", status=0)
        state = self.folder / "found/state.txt"
        good = state.read_text()
        for text, message in [(good.replace("scenario test", "scenario else"), "another test"), (good[:-5], "too early"),
                              (good.replace("findings 2", "findings 3"), "release"),
                              (good.replace("\nend", "defect 1\nfolder ../x\nend"), "bad name"),
                              (good.replace("\nend", "defect 1\nfolder 1\ndefect 2\nfolder 2\nend"), "one symptom")]:
            state.write_text(text)
            self.assertIn(message, self.refusal(*words, "found"))
            self.assertEqual(state.read_text(), text)
        state.write_bytes(b"\xef\xbb\xbf" + good.replace("\n", "\r\n").encode())
        self.find("2..2", status=0)


if __name__ == "__main__":
    unittest.main()
