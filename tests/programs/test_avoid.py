#!/usr/bin/env python3
"""Seeds go around the plans of `avoid` lines in the file of --known, and shards take whole start groups.

usage: test_avoid.py BUILD [TEST...]
"""
import json
import re
import shlex
import shutil
import sqlite3
import unittest
from contextlib import closing

from scenario import BUILD, EXAMPLES, Case

IDLE = "exec sleep 999"
FAILS = "crash: the command 'node' on # exits with status # after fatal: "
DISKS = "faults:\n  power-loss: on\ndisk:\n  file-system: btrfs\n"
LOSS = 'crash by=n1 time=500ms fault=power-loss down=10ms loses="write config"'


def unsynced(*files):
    """Returns a node that needs these files, although it never syncs their contents."""
    return (f"for f in {' '.join(files)}; do [ ! -e old -o -s $f ] || {{ echo fatal: no $f; exit 1; }}; done; "
            f"[ -e old ] || {{ for f in {' '.join(files)}; do : >$f; done; : >old; sync; "
            f"for f in {' '.join(files)}; do echo x >>$f; done; }}; {IDLE}")


class Avoiding(Case):
    def system(self, node, more=DISKS, **keys):
        self.scenario(**{"node": node, "more": more, "ready": "true", "check": "true", "settle": "50ms", **keys})

    def avoid(self, *lines, expect="no config", limits=""):
        (self.folder / "a.plan").write_text("\n".join(["octo-plan 2", "scenario test.yaml", f"expect {FAILS}{expect}", *lines]))
        (self.folder / "known").write_text(f"avoid a.plan{limits}\n")

    def search(self, *words, seeds="1..8", **how):
        """Returns the runs that avoid, the others, and the counts of the summary."""
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--seeds", seeds, "--keep-going", "--known", "known",
                         "--json", *words, **how)
        *runs, sums = map(json.loads, done.stdout.splitlines())
        self.notes = done.stderr
        avoiding = [run for run in runs if "(runs that avoid)" in run["avoided"]]
        return avoiding, [run for run in runs if run not in avoiding], sums["avoided"]

    def prevents(self, also="kill"):
        """No seed that avoids fails, although one does without the file. Such faults still come at other times."""
        met = injected = False
        for seed in self.seeds_until("a failure that is avoided"):
            run = self.run_seed("--known", "known", "--record", "again", seed=seed)
            if "(runs that avoid)" not in run["avoided"]:
                continue
            self.assertEqual(run["verdict"], "ok", run["why"])
            injected |= also is None or run["faults"].get(also, 0) > 0
            if not met and sum(run["avoided"].values()) > 1 and self.run_seed(seed=seed)["verdict"] == "broken":
                met = True
                self.assertEqual(self.hash_of("--replay", "again", "--strict"), run["hash"])
            if met and injected:
                return

    def hash_of(self, *words, **how):
        return json.loads(self.tool("octo-sim", *words, "--json", **how).stdout)["hash"]

    def farm(self, db, *words, seeds="1..8", status=0):
        return self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", seeds, "--jobs", 1, "--db", db, *words,
                         status=status)

    def sql(self, db, query):
        with closing(sqlite3.connect(self.folder / db)) as connection, connection:
            return [row[0] for row in connection.execute(query)]


class Rules(Avoiding):
    def test_a_loss_from_the_minimizer(self):
        self.system(unsynced("config"))
        seed = self.failing_run(FAILS + "no config")["seed"]
        self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-q", "-o", "a.plan", status=0)
        (self.folder / "known").write_text("avoid a.plan\n")
        self.prevents("power-loss")

    def test_damage_includes_the_loss_of_some_writes(self):
        """Each write is one byte, so none can tear. The file is fine with all of them, and with none."""
        self.system("if [ -e old ]; then case $(tr -d -c x <table) in ''|xxxx) ;; *) echo fatal: mixed; exit 1; esac; "
                    "else head -c 16384 /dev/zero >table; sync; : >old; sync; sleep .1; "
                    "for at in 0 4096 8192 12288; do printf x | dd of=table bs=1 seek=$at conv=notrunc; done; fi; "
                    + IDLE, "disk:\n  file-system: ext4\nsteps:\n  - at 500ms power off n1 for 10ms\n")
        self.avoid(LOSS.replace("write config", "torn table"), expect="mixed")
        self.prevents("disk-sector-lost")

    def test_a_loss_on_a_disk_that_was_set_up(self):
        for key in "setup", "setup-once":
            self.system(unsynced("config"), **{key: ": >installed"})
            self.avoid(LOSS)
            self.prevents("power-loss")

    def test_a_window(self):
        self.system("[ -e busy ] && echo fatal: torn && exit 1; while sleep .3; do : >busy; sleep .2; rm busy; done",
                    "faults:\n  kill: on\n")
        self.avoid('wait by=n1 time=300ms trigger="when any node creates busy"',
                   "crash by=n1 time=410ms fault=kill down=10ms", expect="torn")
        self.prevents()

    def test_the_minimizer_finds_where_a_window_opens(self):
        self.system("[ -e busy ] && echo fatal: torn && exit 1; [ -e old ] || { : >old; sleep .2; echo idle; sleep .1; "
                    f": >busy; sleep .2; echo half; sleep .001; echo nearly; sleep .05; rm busy; }}; {IDLE}",
                    "faults:\n  kill: on\n")
        self.avoid('wait by=n1 time=500ms trigger="when n1 prints nearly"', "crash by=n1 time=500ms fault=kill down=10ms",
                   expect="torn")
        text = self.tool("octo-min", "a.plan", "-q", "--for", 0, status=0).stdout
        self.assertRegex(text, r"\nwindow \d+ms after n1 creates 'busy'\n")
        (self.folder / "a.plan").write_text(text)
        self.prevents()

    def test_a_window_within_an_instant_and_an_operation(self):
        self.system("[ -e log -a ! -s log ] && echo fatal: empty && exit 1; while sleep .3; do echo >>log; rm log; done",
                    "faults:\n  crash-at-io: 3%\n  disk-sector-lost: off\n  disk-size-wrong: off\n")
        self.avoid('wait by=n1 time=300ms trigger="when any node creates log"',
                   'crash by=n1 time=300ms fault=power-loss down=10ms loses=""', expect="empty")
        self.prevents(also=None)
        self.avoid("crash-at-io by=n1 life=1 what=unlink path=log nth=1 how=before down=10ms")
        seen = set()
        for seed in self.seeds_until("power losses at other operations"):
            counts = self.run_seed("--known", "known", "--record", "again", seed=seed)["avoided"]
            if counts.get("a.plan: faults prevented"):
                seen |= set(re.findall(r"(?m)^crash-at-io .*what=(\w+)", (self.folder / "again").read_text()))
            if seen:
                break
        self.assertNotIn("unlink", seen)

    def test_a_combination(self):
        self.system(f"[ -e 2 ] && echo fatal: twice && exit 1; [ -e 1 ] && : >2; : >1; {IDLE}",
                    "faults:\n  kill: on\nschedule:\n  down: 50ms\n  window: 200ms\n", time="3s")
        self.avoid(*(f"crash by=n1 time={time}s fault=kill down=10ms" for time in (1, 2)), expect="twice")
        self.prevents()

    def test_a_single_reset(self):
        shutil.copy(BUILD / "tests/reset-calls", self.folder)
        self.system("[ $OCTO_NODE = 1 ] && exec $OCTO_FILES/reset-calls sink; "
                    "$OCTO_FILES/reset-calls greet | { read line; echo fatal: reset; kill $$; }",
                    more="faults:\n  connection-reset: on\n  pause: on\n", nodes=2, time="4s")
        self.avoid("connection-reset by=n2 to=n1 what=dialed-before-write from=3s")
        self.prevents("pause")

    def test_the_last_restart(self):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        self.scenario(node="exec $OCTO_FILES/workloads serve set forgets", invoke="exec $OCTO_FILES/workloads invoke",
                      workload="set", time="200ms", recovery="500ms", timeout="200ms", settle="100ms", load="20/s",
                      **{"last-restart": "on"})
        seed = self.failing_run("consistency: lost")["seed"]
        self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-q", "-o", "a.plan", status=0)
        (self.folder / "known").write_text("avoid a.plan\n")
        self.search(seeds="1..2", status=0)
        self.assertIn("most seeds avoid a.plan: no last restart\n", self.notes)
        self.prevents(None)

    def test_the_power_loss_of_the_final_check(self):
        self.scenario(node="test -e begun || { touch begun; sync . begun; echo x >state; echo saved; }", time="100ms",
                      more="faults:\n  power-loss: on\n", **{"check-node": "if grep -q saved; then test -s state; fi"})
        (self.folder / "a.plan").write_text(
            "octo-plan 2\nscenario test.yaml\nexpect always: the command 'check-node' on # exits with status #\n")
        (self.folder / "known").write_text("avoid a.plan\n")
        for files in "any \\*", ".*state":  # The minimizer names what is lost.
            self.search(seeds="1..2", status=0)
            self.assertRegex(self.notes, f'a.plan: no loss of "{files}"')
            self.prevents("power-loss")
            self.tool("octo-min", "a.plan", "-q", "-o", "a.plan", status=0)

    def test_steps_and_requirements_win(self):
        for more in "steps:\n  - at 300ms restart n1\n", "faults:\n  kill: on\nrequire:\n  kill: 1\n":
            self.system(IDLE, more)
            self.avoid("crash by=n1 time=1s fault=kill down=10ms")
            self.assertEqual({run["faults"]["kill"] for run in self.search(seeds="1..3", status=0)[0]}, {1})


class Searches(Avoiding):
    def test_some_seeds_stay_as_they_are_and_all_are_counted(self):
        self.system(unsynced("config"))
        self.avoid(LOSS)
        avoiding, (plain,), counts = self.search(status=0)
        self.assertIn('most seeds avoid a.plan: no loss of "write config"', self.notes)
        self.assertEqual({run["verdict"] for run in avoiding}, {"ok"})
        self.assertEqual((counts["(runs that avoid)"], counts["(runs that do not)"]), (7, 1))
        self.assertEqual(counts.get("a.plan: failures when not avoided", 0), plain["verdict"] == "broken")
        self.assertEqual(self.run_seed(seed=plain["seed"])["hash"], plain["hash"])
        self.assertEqual([run["hash"] for run in self.search("--no-checkpoints")[0]], [run["hash"] for run in avoiding])

    def test_a_hidden_defect_shows_and_repeats(self):
        self.system(unsynced("config", "data"))
        self.avoid(LOSS)
        for seed in self.seeds_until("a defect behind the known one"):
            runs = self.search(seeds=f"{seed}..{seed}")[0]
            if runs and runs[0]["verdict"] == "broken" and runs[0]["avoided"]["a.plan: losses prevented"]:
                break
        self.assertEqual(runs[0]["signature"], FAILS + "no data")
        words = shlex.split(runs[0]["replay"])[1:]
        self.assertEqual(self.hash_of(*words, "--html", "run.html", status=1), runs[0]["hash"])
        self.search("--check-determinism", seeds=f"{seed}..{seed}", status=1)
        report = self.farm("db", "--known", "known", "--plans", "plans", seeds=f"{seed}..{seed}", status=1).stdout
        self.assertNotRegex(report, "does not repeat|not confirmed")
        self.assertEqual(self.hash_of(*shlex.split(self.sql("db", "SELECT replay FROM run")[0])[1:], cwd="/"), runs[0]["hash"])
        (self.folder / "known").unlink()
        self.assertIn("no data", self.tool("octo-sim", "--replay", *self.folder.glob("plans/*.plan"), status=1).stdout)

    def test_a_line_is_for_the_scenario_of_its_plan(self):
        self.system("echo fatal: no config; exit 1")
        (self.folder / "old.yaml").write_text((self.folder / "test.yaml").read_text().replace("name: test", "name: old"))
        for limits, status in ("", 1), ("; scenario old", 1), (" ; scenario old, t*", 0):
            self.avoid(LOSS, limits=limits + "; faults none")
            (self.folder / "a.plan").write_text((self.folder / "a.plan").read_text().replace("test.yaml", "old.yaml"))
            counts = self.search(seeds="1..2", status=status)[2]
            self.assertEqual(("no seed avoids" in self.notes, "a.plan: failures though avoided" in counts),
                             (status == 1, status == 0))

    def test_a_line_does_not_excuse_a_run_without_such_a_fault(self):
        self.system("echo fatal: no config; exit 1")
        self.avoid(LOSS)
        self.search(seeds="1..2", status=1)
        self.farm("db", "--known", "known", seeds="1..2", status=1)

    def test_a_search_fails_if_its_runs_fail_though_avoided(self):
        self.system("echo fatal: no config; exit 1")
        self.avoid(LOSS, limits="; faults none")
        (self.folder / "known").write_text((self.folder / "known").read_text() * 2)  # Each run still counts once.
        counts = self.search(status=0)[2]
        self.assertEqual((counts["(runs that avoid)"], counts["(runs that fail though avoided)"]), (7, 7))
        self.farm("few", "--known", "known", seeds="1..8", status=0)
        why = r"(1\d) of the \1 runs that avoid known defects failed though avoided"
        words = "--scenario", "test.yaml", "--seeds", "1..12", "--known", "known"
        self.assertRegex(self.tool("octo-sim", *words, "--quiet", status=1).stdout, why)
        self.assertRegex(json.loads(self.tool("octo-sim", *words, "--json", status=1).stdout.splitlines()[-1])["unmet"], why)
        forms = "junit", "html", "markdown"
        text = self.farm("many", "--known", "known", *(word for form in forms for word in (f"--{form}", form)),
                         seeds="1..12", status=1).stdout
        for report in text, *((self.folder / form).read_text() for form in forms):
            self.assertRegex(report, why)

    def test_such_a_run_counts_whatever_offset_the_plan_expects(self):
        self.system("exec bash -c 'kill -SEGV $$'")
        signature = self.run_seed()["signature"]
        self.assertRegex(signature, " at <.*>$")
        self.avoid(LOSS, limits="; faults none")
        plan = self.folder / "a.plan"
        plan.write_text(re.sub(r"(?m)^expect .*", f"expect {signature[:-1]}+0x4c>", plan.read_text()))
        self.assertEqual(self.search(seeds="1..2", status=0)[2]["(runs that fail though avoided)"], 2)

    def test_a_line_that_has_prevented_something_is_not_unused(self):
        self.system(unsynced("config"))
        for loses, unused in ("config", False), ("other", True):
            self.avoid(LOSS.replace("config", loses), expect=f"no {loses}")
            seed = next(seed for seed in self.seeds_until("a loss that is prevented") if unused or self.run_seed(
                "--known", "known", seed=seed)["avoided"].get("a.plan: losses prevented"))
            self.search(seeds=f"{seed}..{seed}")
            self.assertEqual("unused" in self.notes, unused, self.notes)
            farm = self.farm(f"{loses}.db", "--known", "known", seeds=f"{seed}..{seed}", status=None)
            self.assertEqual("unused" in farm.stdout + farm.stderr, unused, farm.stdout)

    def test_bad_lines(self):
        self.system(IDLE)
        self.avoid("loses nothing at all")
        (self.folder / "a.plan").rename(self.folder / "c.plan")
        self.avoid(LOSS)
        for text, why in (("avoid", "expected the path"), ("avoid b.plan", "No such file"), ("avoid .", "no regular file"),
                          ("avoid test.yaml", "expected 'octo-plan"), ("avoid c.plan", "loses needs a list"),
                          ("avoid a.plan\n" * 33, ":33: .*at most 32")):
            (self.folder / "known").write_text(text)
            self.assertRegex(self.tool("octo-sim", "--scenario", "test.yaml", "--known", "known", status=2).stderr, why)
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--known", "/dev/stdin", status=2,
                         input=f"avoid {self.folder}/a.plan\n")
        self.assertIn("replay commands", done.stderr)

    def test_the_files_of_the_findings_load(self):
        files = sorted(EXAMPLES.glob("findings/clusters/*.known"))
        plans = sorted(EXAMPLES.glob("findings/clusters/*.plan"))
        self.assertLessEqual({plan.name.split("-")[0] for plan in plans}, {path.stem for path in files})
        for path in files:
            self.system(IDLE)
            scenario = self.folder / "test.yaml"
            scenario.write_text(scenario.read_text().replace("name: test", f"name: {path.stem}"))
            done = self.tool("octo-sim", "--scenario", scenario, "--seed", 1, "--until", 1, "--known", path, status=0)
            self.assertEqual(done.stderr.count("most seeds avoid"), path.read_text().count("\navoid "))


class Farms(Avoiding):
    def test_the_rules_are_an_input_and_every_report_counts(self):
        self.system(unsynced("config"))
        self.avoid(LOSS)
        for shard in 1, 2:
            self.farm(shard, "--known", "known", "--shard", f"{shard}/2", seeds="14..19")
        self.tool("octo-farm", "merge", "all", 1, 2, status=0)
        forms = "ndjson", "junit", "html", "markdown"
        text = self.tool("octo-farm", "report", "--known", "known", *(word for form in forms for word in (f"--{form}", form)),
                         "all", status=0).stdout
        for report in text, *((self.folder / form).read_text() for form in forms):
            self.assertIn("a.plan: losses prevented", report)
        self.assertEqual(json.loads((self.folder / "ndjson").read_text().splitlines()[-1])["avoided"],
                         self.search(seeds="14..19")[2])
        again = "--known", "known", "--shard", "2/2"
        self.avoid(LOSS, "# a comment")
        self.farm(2, *again, seeds="14..19")
        (self.folder / "known").write_text("crash: *\n")
        self.assertIn("'avoid' of --known differ", self.farm(2, *again, seeds="14..19", status=2).stderr)
        self.farm(2, *again, "--mended", seeds="14..19")
        for order in (1, 2), (2, 1):
            self.assertIn("'avoid' of --known differ", self.tool("octo-farm", "merge", "mixed", *order, status=2).stderr)

    def test_only_seeds_that_avoid_nothing_give_frequencies_and_repeats(self):
        node = f"[ -e old ] && echo fatal: no config && exit 1; : >old; {IDLE}"
        self.system(node, "faults:\n  kill: on\n")
        self.avoid("crash by=n1 time=1s fault=kill down=10ms")
        (self.folder / "labels").write_text("crash: *\n")
        self.farm("avoided", "--known", "known")
        self.assertNotIn("more frequent", self.farm("plain", "--known", "labels", "--baseline", "avoided").stdout)
        self.assertEqual([self.sql(db, "SELECT count(signature) FROM run") for db in ("avoided", "plain")], [[1], [8]])
        self.system(IDLE, "faults:\n  kill: on\n")
        self.assertIn("[unconfirmed]\n    1 of its 8 runs were repeated",
                      self.farm("later", "--known", "known", "--baseline", "plain").stdout)
        self.assertIn("7 of its 7 runs were repeated", self.farm("last", "--baseline", "later").stdout)

    def test_a_shard_takes_whole_start_groups(self):
        self.system(IDLE, "")
        for shard, seeds in (1, [15, 16]), (2, list(range(17, 21))), (3, []):
            self.assertIn(f"shard {shard}/3, complete", self.farm(shard, "--shard", f"{shard}/3", seeds="15..20").stdout)
            self.assertEqual(self.sql(str(shard), "SELECT seed FROM run"), seeds)
        self.tool("octo-farm", "merge", "all", 3, 2, 1, status=0)
        self.tool("octo-farm", "report", "--require-complete", "all", status=0)
        self.farm("next", "--shard", "1/2", "--baseline", "all", "--for", "1h", seeds="14..34")
        self.assertEqual(self.sql("next", "SELECT seed FROM run"), [14, 33, 34])
        self.sql("2", "DELETE FROM run WHERE seed > 18")
        self.assertIn("of whose 4 runs some are missing", self.tool("octo-farm", "report", 2).stdout)
        self.sql("2", "DELETE FROM meta WHERE key LIKE 'shard block %'")  # as in earlier releases
        self.assertIn("shard 2/3, complete", self.tool("octo-farm", "report", 2).stdout)


if __name__ == "__main__":
    unittest.main()
