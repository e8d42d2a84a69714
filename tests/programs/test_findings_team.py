"""One list of defects for many computers: --baseline, --shard, --merge, --only-new and --mark."""
import datetime
import difflib
import itertools
import json
import re
import resource
import shutil
import time
import unittest

from scenario import TOOLS
from harness import wait_for
from test_findings import Findings, by_number
import test_findings_gate

LOCK, INDEX = "a node exits: the lock is stale", "a node exits: the index is stale"


class Lists(Findings):
    def files(self, name):
        top = self.folder / name
        return {str(path.relative_to(top)): path.read_text() for path in top.rglob("*") if path.is_file()}

    def edit(self, *words, status, folder="found"):
        done = self.tool("octo-sim", "--findings", folder, *words, "--json", status=status)
        self.summary, self.notes = json.loads(done.stdout), done.stderr
        return by_number(self.summary["defects"])

    def changed_lines(self, before, after):
        return {name: count for name in before | after if (count := sum(
            line[0] == "+" for line in list(difflib.unified_diff(
                before.get(name, "").splitlines(), after.get(name, "").splitlines(), n=0))[2:]))}


def statuses(defects):
    return {one["title"]: one["status"] for one in defects}


class Team(Lists):
    """A node refuses to start again if the file `bugs` has its part. The seeds 16 and 17 have different parts."""

    def parts(self, *names):
        (self.folder / "bugs").write_text(" ".join(names) + "\n")

    def stale(self, *names):
        self.scenario(more="steps:\n  - at 50ms restart n1\nvary:\n  PART: [lock, index]\n", time="100ms", check="true", node="""
            read bugs <$OCTO_FILES/bugs
            [ -e started ] && case "$bugs" in *$PART*) echo "fatal: the $PART is stale"; exit 3; esac
            : >started; exec sleep 1000""")
        self.parts(*names)

    def shard(self, share, seeds="16..17", status=1, **how):
        return self.find(seeds, "--baseline", "found", "--shard", share, folder=f"shard-{share[0]}", status=status, **how)

    def gate(self, status, *words):
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        return self.find("16..17", "--baseline", "found", "--only-new", *words, folder="out", status=status)

    def record(self, number, key):
        text = (self.folder / "found/state.txt").read_text()
        return re.search(rf"(?ms)^defect {number}$.*?^{key} (.*?)$", text)[1]

    def test_two_shards_that_give_one_number_to_two_defects(self):
        self.stale("lock", "index")
        for share in "1/2", "2/2":
            self.assertEqual([one["number"] for one in self.shard(share, env={"OCTO_COMMIT": "c0ffee"})], [1])
        self.assertFalse((self.folder / "found").exists())
        (half,) = self.edit("--merge", "shard-2", status=1, folder="half")
        self.assertIn("the shard 1/2 is missing", self.notes)
        defects = self.edit("--merge", "shard-1", "shard-2", status=1)
        self.assertEqual(([one["number"] for one in defects], statuses(defects), self.summary["runs"]),
                         ([1, 2], {LOCK: "open", INDEX: "open"}, 2))
        for one in defects:
            self.assertIn(one["title"].partition(": ")[2], self.tool("octo-sim", one["plan"], status=1).stdout)
        first = self.files("found")
        self.edit("--merge", "shard-2", "shard-1", "shard-2", status=1, folder="other")
        self.edit("--merge", "shard-2", "shard-1", status=1)
        self.assertEqual((self.files("other"), self.files("found")), (first, first))
        self.assertEqual(self.edit("--merge", "shard-1", status=1, folder="half")[0]["title"], half["title"])
        self.assertEqual((self.notes, self.summary["runs"]), ("", 2))

        # The second night finds nothing new.
        seen = self.record(1, "first")
        self.assertLessEqual((datetime.datetime.now(datetime.UTC).date() -
                              datetime.date.fromisoformat(re.fullmatch(r"date=(\S+) commit=c0ffee", seen)[1])).days, 1)
        for share in "1/2", "2/2":
            self.shard(share, "16..19", env={"OCTO_COMMIT": "decade"})
            self.assertEqual((self.summary["first"], self.summary["runs"]), (17 + int(share[0]), 1))
        self.assertEqual(self.files("found"), first)
        self.assertEqual([one["title"] for one in self.edit("--merge", "shard-1", "shard-2", status=1)],
                         [one["title"] for one in defects])
        self.assertEqual((self.record(1, "first"), self.summary["runs"]), (seen, 4))
        self.assertIn("commit=decade", self.record(1, "latest"))
        changed = self.changed_lines(first, self.files("found"))
        self.assertEqual(changed.keys(), {"state.txt", "index.html"})
        self.assertLessEqual(max(changed.values()), 8, changed)

    def test_shards_take_whole_groups_and_no_seed_twice(self):
        self.scenario(check="true", ready="true", time="100ms")
        ranges = []
        for last in 32, 80:
            for number in 1, 2:
                self.find(f"1..{last}", "--baseline", "found", "--shard", f"{number}/2", folder=f"shard-{number}", status=0)
                ranges.append((self.summary["first"], self.summary["last"], self.summary["runs"]))
            self.edit("--merge", "shard-1", "shard-2", status=0)
        self.assertEqual((ranges, self.summary["runs"]), ([(1, 16, 16), (17, 32, 16), (33, 80, 32), (49, 64, 16)], 80))

    def test_a_killed_shard_counts_and_a_missing_one_gives_4(self):
        self.stale("lock", "index")
        search = self.spawn(TOOLS / "octo-sim", "test.yaml", "--findings", "shard-2", "--shard", "2/3", "--for", "1h", "--jobs", 1, "-q")
        wait_for(lambda: "has-plan 1" in self.state_of("shard-2"), "a plan")
        search.kill()
        search.communicate()
        defects = self.edit("--merge", "shard-1", "shard-2", status=1)
        self.assertEqual(re.findall(r"shard (\S+) is missing", self.notes), ["1/3", "3/3"])
        self.tool("octo-sim", defects[0]["plan"], status=1)
        self.assertEqual({one["stage"] for one in self.find("1..1")}, {"minimized"})
        self.parts()
        self.find("1..2", "--shard", "1/2", folder="calm", status=0)
        self.edit("--merge", "calm", status=4, folder="calm-list")
        self.assertEqual(self.summary["missing_shards"], 1)

    def test_a_merge_is_no_greener_than_its_shards(self):
        def night(status, message):
            for share in "1/2", "2/2":
                self.shard(share, "1..8", status=status)
            self.edit("--merge", "shard-1", "shard-2", "--junit", "j.xml", status=status)
            self.assertIn(message, self.notes)
            self.assertIn(message, (self.folder / "j.xml").read_text())
            shutil.rmtree(self.folder / "shard-1")
            shutil.rmtree(self.folder / "shard-2")

        self.scenario(workload="set", time="100ms", invoke="""while read line; do echo '{"type":"ok","value":"x"}'; done""")
        night(4, "without a verdict")
        self.scenario(check="true", ready="true", time="100ms", more="require:\n  kill: 1 in 2 seeds\n")
        night(1, "requirement")
        self.scenario(check="true", ready="true", time="100ms")
        night(0, "")

        # This is what a shard has saved before its first run ends.
        (self.folder / "shard-1").mkdir()
        (self.folder / "shard-1/state.txt").write_text("octo-findings 2\nscenario test\nruns 24\nfork exists=1 runs=24\nend\n")
        self.edit("--merge", "shard-1", status=4)
        self.assertIn("has made no run", self.notes)

    def state_of(self, name):
        state = self.folder / name / "state.txt"
        return state.read_text() if state.exists() else ""

    def test_a_fix_is_one_shards_share_and_holds_only_for_its_programs(self):
        self.stale("lock")
        self.find("16..17")
        shutil.copytree(self.folder / "found", self.folder / "copy")
        self.find("17..18", "--baseline", "found", "--shard", "2/2", folder="buggy")
        self.parts()
        self.assertEqual(statuses(self.shard("1/2", status=0)), {LOCK: "fixed"})
        self.assertEqual(statuses(self.shard("2/2", status=0)), {LOCK: "unverified"})
        self.parts("other")
        self.find("16..17", "--baseline", "found", "--shard", "2/2", folder="changed", status=0)
        for others, status, word in [(["shard-2"], 4, "unverified"), (["shard-1", "changed"], 4, "unverified"),
                                     (["shard-1", "buggy"], 1, "open"), (["shard-1", "shard-2"], 0, "fixed")]:
            shutil.copytree(self.folder / "copy", self.folder / "found", dirs_exist_ok=True)
            self.assertEqual(statuses(self.edit("--merge", *others, status=status)), {LOCK: word}, others)
        self.assertEqual(statuses(self.edit("--merge", "found", status=1, folder="copy")), {LOCK: "open"})

        self.parts()
        self.assertEqual(statuses(self.gate(0)), {LOCK: "fixed"})
        self.parts("lock")
        self.assertEqual(statuses(self.gate(1)), {LOCK: "open"})
        self.parts()
        next(self.folder.glob("found/1-*/failure.plan")).unlink()
        self.assertEqual(statuses(self.gate(4)), {LOCK: "unverified"})

    def test_only_what_is_new_fails_a_change(self):
        self.stale("lock")
        self.find("16..17")
        before = self.files("found")
        self.parts("lock", "harmless")
        self.assertEqual(statuses(self.gate(0)), {LOCK: "open"})
        self.parts("lock", "index")
        self.assertEqual(statuses(self.gate(1)), {LOCK: "open", INDEX: "open"})
        # The folder keeps the new defect, also if the baseline has changed.
        self.assertEqual(self.files("found"), before)
        self.edit("--mark", "1=known", "--why", "later", status=0)
        defects = self.find("16..16", "--baseline", "found", "--only-new", folder="out")
        self.assertEqual([(one["number"], one["status"]) for one in defects], [(1, "known"), (2, "open")])
        self.assertIn("the index is stale", self.tool("octo-sim", defects[1]["plan"], status=1).stdout)

    def test_an_entry_that_is_not_minimized_fails_no_change(self):
        self.stale("lock", "index")
        (self.folder / "found/.work/0-failure.plan").mkdir(parents=True)  # So the minimizer cannot save a plan.
        (self.folder / "found/state.txt").write_text("octo-findings 1\nscenario test\nend\n")
        (entry,) = self.find("16..16")
        self.assertEqual(entry["stage"], "waiting")
        self.parts(re.search(r"the (\w+) is stale", entry["title"])[1])
        self.assertEqual([one["status"] for one in self.gate(0)], ["open"])
        self.parts()
        self.assertEqual([one["status"] for one in self.gate(0)], ["unverified"])

    def test_marks_and_dismissals_outlast_a_night_on_the_older_list(self):
        self.stale("lock", "index")
        numbers = {one["title"]: one["number"] for one in self.find("16..17")}
        self.shard("1/1")
        self.edit("--mark", f"{numbers[LOCK]}=known", "--why", "by design;\nsee <issue> 12", status=0)
        shutil.rmtree(next(self.folder.glob(f"found/{numbers[INDEX]}-*")))
        self.assertEqual(statuses(self.edit("--merge", "shard-1", status=0)), {LOCK: "known"})
        self.assertEqual(self.record(numbers[LOCK], "why"), "by design; see <issue> 12")
        self.assertEqual(statuses(self.find("16..17")), {LOCK: "known", INDEX: "open"})

        duplicate = f"{numbers[INDEX]}={numbers[LOCK]}"
        self.assertEqual(statuses(self.edit("--mark", duplicate, status=0)), {LOCK: "known", INDEX: "known"})
        self.assertIn("itself", self.refusal("--findings", "found", "--mark", f"{numbers[LOCK]}={numbers[INDEX]}"))
        self.find("16..17", status=0)
        self.edit("--mark", f"{numbers[LOCK]}=fixed", "--why", "by hand", status=0)
        self.parts("index")
        self.assertEqual(statuses(self.find("16..17")), {LOCK: "fixed", INDEX: "open"})
        self.assertEqual(statuses(self.edit("--mark", f"{numbers[LOCK]}=open", status=0))[LOCK], "open")
        self.assertEqual(statuses(self.find("16..17"))[LOCK], "open")
        self.edit("--mark", f"{numbers[LOCK]}=fixed", "--why", "by hand", status=0)
        self.parts("lock", "index")
        self.assertEqual(statuses(self.find("16..17")), {LOCK: "open", INDEX: "known"})

    def test_the_commit_is_that_of_git(self):
        self.needs("git")
        self.stale("lock", "index")
        for words in ["init", "-q"], ["-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-qm", "a", "--allow-empty"]:
            self.spawn("git", *words).communicate()
        self.find("1..1")
        self.assertIn("commit=" + self.spawn("git", "rev-parse", "HEAD").communicate()[0].strip(), self.record(1, "first"))

    def test_refusals(self):
        self.stale()
        self.find("1..1", status=0)
        shutil.copytree(self.folder / "found", self.folder / "else")
        state = self.folder / "else/state.txt"
        state.write_text(state.read_text().replace("scenario test", "scenario else"))
        before = self.files("found")
        search, edit = ["test.yaml", "--seeds", "1..2", "--findings", "out"], ["--findings", "found"]
        for words, message in [
                ([*search, "--baseline", "else"], "another test"), ([*search, "--baseline", "./out"], "another one"),
                ([*search, "--baseline", "typo"], "No such file"), ([*search, "--baseline", "."], "no list"),
                ([*search, "--only-new"], "--baseline"), ([*search, "--shard", "3/2"], "I/N"),
                ([*search, "--shard", "1/3"], "fewer seeds"), ([*search[:3], "--shard", "1/2"], "--findings"),
                ([*search, "--why", "so"], "--mark"), ([*edit, "--merge"], "folders"), (["--merge", "found"], "--findings"),
                ([*edit, "--merge", "else"], "another test"), (["--findings", "out", "--merge", "found", "else"], "another test"),
                ([*edit, "--merge", "found", "typo"], "no list"), ([*edit, "--merge", "found", "--for", "1s"], "run nothing"),
                ([*edit, "--mark", "1=open"], "no such defect"), ([*edit, "--mark", "1=known"], "--why"),
                ([*edit, "--mark", "1=closed"], "N=known"), ([*edit, "--mark", "1=open", "--mark", "2=open"], "one of"),
                (["--findings", "out", "--mark", "1=open"], "no list")]:
            self.assertIn(message, self.refusal(*words), words)
        self.assertEqual(self.files("found"), before)
        self.assertFalse((self.folder / "out").exists())


class Nights(Lists):
    """This takes about six CPU minutes."""
    share = 1
    server, mistakes_of = test_findings_gate.Seven.server, test_findings_gate.Seven.mistakes_of

    def search(self, seconds, *words):
        """Gives the command about so much CPU time, by the share of a core that the last one has had."""
        def used():
            return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

        began, before = time.monotonic(), used()
        done = self.tool("octo-sim", "test.yaml", "--baseline", "found", "--for", f"{round(seconds / self.share)}s", "--jobs", 1,
                         "--json", *words, timeout=None)
        self.share = min(1, (used() - before) / (time.monotonic() - began))
        self.summary = json.loads(done.stdout)
        print(f"{words[1]}: {used() - before:.0f} CPU s, {self.summary['runs']} runs, {len(self.summary['defects'])} entries, "
              f"status {done.returncode}", flush=True)
        return done.returncode, self.summary["defects"]

    def night(self, seconds):
        """Returns the lowest and the highest seed."""
        ranges = []
        for number in 1, 2, 3, 4:
            self.search(seconds, "--findings", f"shard-{number}", "--shard", f"{number}/4")
            ranges += self.summary["first"], self.summary["last"]
        return min(ranges), max(ranges)

    def gate(self, status, seconds=15):
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        got, defects = self.search(seconds, "--findings", "out", "--only-new")
        self.assertEqual(got, status, defects)

    def test_four_shards_list_seven_mistakes(self):
        seven, shards = test_findings_gate.SEVEN, [f"shard-{number}" for number in (1, 2, 3, 4)]
        self.server(*seven)
        self.search(2, "--findings", "trial", "--shard", "1/1")
        _, highest = self.night(45)
        defects = self.edit("--merge", *shards, status=1)
        for order in itertools.permutations(shards):
            self.edit("--merge", *order, status=1, folder="other")
            self.assertEqual(self.files("other"), self.files("found"), order)
            shutil.rmtree(self.folder / "other")
        needs = [self.mistakes_of(one) for one in defects if one["plan"]]
        self.assertEqual([name for name in seven if {name} not in needs], [], defects)
        self.assertLessEqual(len(defects), 10, defects)
        self.assertGreater(self.night(5)[0], highest)
        self.edit("--merge", *shards, status=1)
        self.mistakes(*seven, "harmless")
        self.gate(0)

    def test_a_new_mistake_with_a_listed_symptom_and_one_that_returns(self):
        self.server("miscounted", "fragile")
        self.find("1..64")
        self.mistakes("miscounted", "fragile", "unsynced")
        self.gate(1)
        self.mistakes("fragile")
        self.assertIn("fixed", statuses(self.find("65..65")).values())
        self.gate(0)
        self.mistakes("miscounted", "fragile")
        self.gate(1, 5)


if __name__ == "__main__":
    unittest.main()
