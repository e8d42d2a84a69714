"""The exit status of --findings: 0 means that each defect is verified as fixed, with today's programs."""
import json
import re
import shutil
import unittest

from scenario import BUILD
from test_findings import Findings

SEVEN = ["miscounted", "unsynced", "fragile", "unnamed", "hasty", "expired", "impatient"]  # the mistakes of snapshots.c


class Seven(Findings):
    def server(self, *mistakes):
        for program in "workloads", "snapshots":
            shutil.copy(BUILD / "tests" / program, self.folder)
        self.mistakes(*mistakes)
        self.scenario(1, "edition: 2\n", "swarm", **{
            "node": "read list <$OCTO_FILES/list; exec $OCTO_FILES/snapshots $list",
            "invoke": "exec $OCTO_FILES/workloads invoke", "workload": "set", "functions": "add, read", "load": "20/s",
            "time": "3s", "recovery": "3s", "survives": "clock-step", "last-restart": "on", "long-outage": "off"})

    def mistakes_of(self, defect):
        """Returns the mistakes without which the plan of a defect passes."""
        needed = set()
        for name in SEVEN:
            self.mistakes(*(other for other in SEVEN if other != name))
            needed |= {name} if self.tool("octo-sim", defect["plan"], "-q").returncode != 1 else set()
        self.mistakes(*SEVEN)
        return needed

    def test_each_has_an_entry_and_exactly_the_fixed_ones_are_fixed(self):
        self.server(*SEVEN)
        for last in range(128, 1025, 128):
            defects = self.find(f"{last - 127}..{last}")
            needs = {one["number"]: self.mistakes_of(one) for one in defects}
            if all({name} in needs.values() for name in SEVEN) and all(one["failed"] for one in defects):
                break
        self.assertEqual([name for name in SEVEN if {name} not in needs.values()], [], defects)
        self.assertLessEqual(len(defects), 10, defects)
        for present in [*(SEVEN[fixed:] for fixed in range(1, 8)), ["unnamed", "miscounted"]]:
            self.mistakes(*present)
            defects = self.find("1..1", status=1 if present else 0)
            for one in defects:
                if len(needed := needs.get(one["number"], ())) == 1:
                    self.assertEqual(one["status"], "open" if needed <= set(present) else "fixed", f"{present}: {defects}")

    def test_the_correct_server_has_none(self):
        self.server()
        self.assertEqual(self.find("1..256", status=0), [])

    def test_a_power_loss_that_an_earlier_kill_replaces_is_no_cause(self):
        """The loss of the sixth record, which was not acknowledged, leaves the five that a start miscounts."""
        self.server("miscounted")
        scenario = self.folder / "test.yaml"
        scenario.write_text(scenario.read_text().replace("mix: swarm", "mix: none") + "faults:\n  power-loss: on\n"
                            "steps:\n  - when n1 writes journal for the 6th time power off it for 100ms\n")
        self.assertEqual([one["needs"] for one in self.find("1..16")], ["a kill"])

    def test_a_full_disk_that_only_ends_the_node_is_no_cause(self):
        self.server("miscounted")
        scenario = self.folder / "test.yaml"
        scenario.write_text(scenario.read_text().replace("mix: swarm", "mix: none").replace('restart: "on"', 'restart: "off"')
                            + "faults:\n  disk-full: on\n")
        self.assertEqual([one["needs"] for one in self.find("1..48")], ["a kill"])

    def test_an_avoid_line_for_a_kill_excuses_no_missing_sync(self):
        self.server("miscounted")
        known = next(one for one in self.find("1..32") if re.fullmatch("(the last restart by )?a kill", one["needs"]))
        (self.folder / "known.txt").write_text(f"avoid {known['plan']}\n")
        for present in ["miscounted", "unsynced"], ["unsynced"]:
            self.mistakes(*present)
            defects = self.find("1..64", "--known", "known.txt", folder=f"with-{len(present)}")
            self.assertIn("lost write of journal", " ".join(one["needs"] for one in defects))
            self.assertEqual("excuses nothing" in self.notes, "miscounted" not in present, self.notes)


class Gate(Findings):
    """A node refuses to start again if the file `bugs` has its part. Each run has that restart."""

    def parts(self, *names, folder="."):
        (self.folder / folder / "bugs").write_text(" ".join(names) + "\n")

    def stale(self, *names, node=""):
        self.scenario(more="steps:\n  - at 50ms restart n1\nvary:\n  PART: [lock, index]\n", time="100ms", check="true", node=f"""
            read bugs <$OCTO_FILES/bugs; {node}
            [ -e started ] && case "$bugs" in *$PART*) echo "fatal: the $PART is stale"; exit 3; esac
            : >started; exec sleep 1000""")
        self.parts(*names)
        defects = self.find("16..17")
        self.assertEqual(len(defects), len(names))
        return [(self.folder / one["plan"]).parent for one in defects]

    def statuses(self, *words, status):
        return [one["status"] for one in self.find("1..1", *words, status=status)]

    def timed(self, seconds):
        done = self.tool("octo-sim", "test.yaml", "--findings", "found", "--for", f"{seconds}s", "--jobs", 1, "--json")
        (defect,) = json.loads(done.stdout)["defects"]
        return done.returncode, defect

    def test_later_commands_go_on_and_a_time_that_ends_early_gives_4(self):
        self.stale("lock", node='i=0; while [ "$bugs" = slow ] && [ $i -lt 50000 ]; do i=$((i + 1)); done')
        self.parts()
        progress = []
        for attempt in range(100):
            status, defect = self.timed(1 + attempt // 10)
            if status != 4:
                break
            progress += [tuple(map(int, re.findall(r"\d+", defect["note"])))] * ("so far" in defect["note"])
        self.assertEqual((status, defect["status"], progress), (0, "fixed", sorted(progress)))
        state = self.folder / "found/state.txt"
        state.write_text(state.read_text().replace("note fixed:", "note once:"))
        self.assertRegex(self.find("1..1", status=0)[0]["note"], "^once:", "the same programs were verified again")
        self.parts("slow")
        status, defect = self.timed(1)
        self.assertEqual((status, defect["status"]), (4, "unverified"))

    def test_a_folder_is_followed_and_a_plan_is_needed(self):
        (home,) = self.stale("lock")
        self.assertIn("Values that it needs: PART=lock", (home / "report.md").read_text())
        for name in f"{home.name}-ticket-4711", 'see "#12"':
            home = home.rename(home.with_name(name))
            (defect,) = self.find("1..1")
            self.assertEqual((defect["number"], defect["status"], self.folder / defect["plan"]), (1, "open", home / "failure.plan"))
            self.assertIn(name, self.notes)
        self.assertIn('href="see%20%22%2312%22/run.html"', (self.folder / "found/index.html").read_text())
        self.parts()
        (home / "failure.plan").write_text("<<<<<<< HEAD\n")
        self.assertEqual(self.statuses(status=4), ["unverified"])
        (home / "failure.plan").unlink()
        quiet = self.tool("octo-sim", "test.yaml", "--findings", "found", "--seeds", "1..1", "-q", status=4)
        self.assertRegex(quiet.stdout, "(?s)1 unverified.*cannot be verified")

    def test_a_plan_that_the_state_lacks_gives_4(self):
        """A merge of two branches may keep the folders of both, and the state of one."""
        self.scenario(check="test $MODE = good", time="100ms")
        self.find("1..1", "--env", "MODE=good", status=0)
        (defect,) = self.find("1..1", "--env", "MODE=bad", folder="branch")
        (self.folder / defect["plan"]).parent.move_into(self.folder / "found")
        self.assertEqual(self.statuses("--env", "MODE=good", status=4), [])
        self.assertIn("is no plan of the list", self.notes)

    def test_a_fault_that_never_came_does_not_hide_status_4(self):
        self.scenario(more="faults:\n  disk-sync-error: on\n", check="test $MODE = good", time="100ms")
        (defect,) = self.find("1..1", "--env", "MODE=bad")
        self.assertEqual(self.statuses("--env", "MODE=good", status=1), ["fixed"])
        self.assertIn("never occurred", self.summary["unmet"])
        (self.folder / defect["plan"]).unlink()
        self.assertEqual(self.statuses("--env", "MODE=good", status=4), ["unverified"])

    def test_the_programs_are_those_of_the_named_scenario(self):
        self.stale("lock")
        (self.folder / "stable").mkdir()
        shutil.copy(self.folder / "test.yaml", self.folder / "stable")
        self.parts("lock", folder="stable")
        self.parts()
        done = self.tool("octo-sim", "stable/test.yaml", "--findings", "found", "--seeds", "1..1", "--json", status=1)
        self.assertEqual([one["status"] for one in json.loads(done.stdout)["defects"]], ["open"])

    def test_a_fix_of_only_the_plan_is_none_and_that_plan_stays(self):
        (home,) = self.stale("lock", node='[ "$bugs" = moved ] && [ $PART = index ] && PART=lock bugs=lock')
        plan = (home / "failure.plan").read_text()
        self.parts("moved")
        old, new = self.find("16..16")
        self.assertEqual((old["status"], new["status"], new["title"]), ("open", "open", old["title"] + " (defect 2)"))
        self.assertIn("same cause", old["note"])
        self.assertEqual((home / "failure.plan").read_text(), plan)
        self.assertFalse((self.folder / "found/waiting").exists())

    def test_another_failure_in_the_search_of_a_fix_gets_its_own_entry(self):
        (home,) = self.stale("lock")
        passing = re.search(r"(?m)^seed (\d+)", (home / "failure.plan").read_text())[1]
        self.parts("index")
        self.assertEqual([(one["status"], one["title"]) for one in self.find(f"{passing}..{passing}")],
                         [("fixed", "a node exits: the lock is stale"), ("open", "a node exits: the index is stale")])
        self.assertEqual(self.summary["broken"], 0)

    def test_a_new_file_is_a_fix(self):
        self.scenario(check="test -e $OCTO_FILES/settings", time="100ms")
        self.assertEqual(self.statuses(status=1), ["open"])
        (self.folder / "settings").touch()
        self.assertEqual(self.statuses(status=0), ["fixed"])

    def test_a_signature_of_an_earlier_release_is_renewed(self):
        self.stale("lock")
        state = self.folder / "found/state.txt"
        state.write_text(state.read_text().replace("findings 2", "findings 1").replace("is stale", "has expired"))
        self.assertEqual([(one["number"], one["title"]) for one in self.find("16..17")], [(1, "a node exits: the lock is stale")])

    def tap(self, *lines, status, words=()):
        (self.folder / "run").write_text("cat <<E\nTAP version 13\n" + "\n".join([f"1..{len(lines)}", *lines, "E\n"]) +
                                         f"exit {int(any(line.startswith('not') for line in lines))}\n")
        return self.tool("octo-sim", "--findings", "found", "--seeds", "1..1", "--jobs", 1, *words, "--", "sh", "run",
                         status=status, env={"OCTO_CACHE": str(self.folder / "cache")}).stderr

    def test_a_second_way_to_fail_one_test_is_no_fix(self):
        self.scenario(more="vary:\n  PART: [lock, index]\n", time="100ms", check="""
            read bugs <$OCTO_FILES/bugs; echo '=== RUN   TestParts'
            case "$bugs" in *$PART*) echo '--- FAIL: TestParts (0.00s)'; exit 1; esac
            echo '--- PASS: TestParts (0.00s)'""")
        self.parts("lock")
        (defect,) = self.find("16..17")
        self.assertEqual(defect["title"], "TestParts fails")
        self.parts("index")
        own = re.search(r"(?m)^seed (\d+)", (self.folder / defect["plan"]).read_text())[1]
        self.assertEqual({one["status"] for one in self.find(f"{own}..{own}")}, {"open"})
        self.assertEqual(self.summary["broken"], 0)

    def test_a_skipped_test_is_not_verified(self):
        self.tap("ok 1 - other", "not ok 2 - init", status=1)
        self.assertRegex(self.tap("ok 1 - other", "ok 2 - init # SKIP", status=4, words=["-q"]), "(?s)1 unverified.*cannot tell")

    def test_failed_tests_without_an_entry_are_counted(self):
        lines = [f"not ok - case_{a}{b}" for a in "abcdefghijklmnopqrst" for b in "abcdefghij"]
        (self.folder / "known.txt").write_bytes(b"# accepted\r" + b"".join(b"test: case_%c?\r" % a for a in b"abcd") + b"test: case_e[b-z]\r")
        output = self.tap(*lines, status=1, words=["--known", "known.txt"])
        self.assertIn("about 152 more failed tests without an entry", output)
        self.assertEqual([path.name for path in self.folder.glob("found/*-case-*")], ["1-case-ea-fails"])


if __name__ == "__main__":
    unittest.main()
