#!/usr/bin/env python3
"""Neither the model nor the host causes a false alarm, reports show their evidence, and ordinary YAML is read.

usage: test_model.py BUILD [CLASS...]
"""
import json
import os
import resource
import signal
import unittest
from xml.etree import ElementTree

from scenario import BUILD, TOOLS, Case


def performs(*operations):
    """A client that performs (invocation, completion) after the faults have ended."""
    return "sleep 1.5\n" + "".join(f"printf '0 :invoke {call}\\n'; sleep 0.01; printf '0 {end}\\n'\n"
                                   for call, end in operations)


REGISTER = performs((":write 1", ":ok :write 1"), (":read nil", ":ok :read 1"), (":read nil", ":fail :read nil"),
                    (":read nil", ":ok :read 1"), (":write 2", ":info :write 2"))
LOSS = performs((":add 1", ":ok :add 1"), (":read nil", ":ok :read []"))


class Model(Case):
    def sim(self, *words, status=0):
        done = self.tool("octo-sim", "--scenario", "test.yaml", *words, status=status)
        return done.stdout + done.stderr

    def farm(self, *words, status=0):
        return self.tool("octo-farm", "--scenario", "test.yaml", "--seeds", "1..2", "--jobs", 1, *words, status=status).stdout


class Evidence(Model):
    def test_every_report_has_properties_and_operations(self):
        self.scenario(client=REGISTER, clients=1, check="true")
        run = self.run_seed()
        self.assertEqual(run["operations"], {"read": {"ok": 2, "fail": 1, "info": 0}, "write": {"ok": 1, "fail": 0, "info": 1}})
        self.assertEqual({name: each["status"] for name, each in run["properties"].items()},
                         {"linearizable": "held", "liveness": "held", "non-vacuous": "held", "always": "held", "crash": "held",
                          "availability": "not judged", "consistency": "not judged", "convergence": "not judged"})
        farm = self.farm("--counters", "--ndjson", "json", "--junit", "xml", "--markdown", "md", "--html", "html")
        for text in self.sim("--seeds", "1..2", "--counters"), farm, (self.folder / "md").read_text():
            for row in "linearizable +8  held", "consistency +0  not judged", "read +4 +2 +0":
                self.assertRegex(text, row + "\n")
        self.assertRegex(self.sim("--seed", 1, "--counters"), "linearizable +4  held\n")
        self.assertIn("consistency</th><td>not judged", (self.folder / "html").read_text())
        first, _, summary = map(json.loads, (self.folder / "json").read_text().splitlines())
        sums = json.loads(self.sim("--seeds", "1..2", "--json").splitlines()[2])
        for key in "properties", "operations":
            self.assertEqual((first[key], summary[key]), (run[key], sums[key]))
        junit = {each.get("name"): each.get("value") for each in ElementTree.parse(self.folder / "xml").iter("property")}
        self.assertEqual((junit["property.linearizable"], junit["operations.write"]), ("held, 8 cases", "2 ok, 0 fail, 2 info"))

    def test_a_check_that_failed_is_broken_and_not_off(self):
        self.scenario(client=LOSS, clients=1)
        for text in self.sim("--seeds", "1..2", "--keep-going", "--counters", status=1), self.farm("--counters", status=1):
            self.assertRegex(text, r"consistency +\d+  broken in 2 runs\n")
            self.assertNotIn("stayed off", text)

    def test_a_property_that_is_off_is_not_judged(self):
        self.scenario(client=REGISTER, clients=1, more="oracles:\n  liveness: off\n")
        self.assertEqual(self.run_seed()["properties"]["liveness"], {"status": "not judged", "cases": 0, "broken_runs": 0})

    def test_octo_counts_its_own_properties(self):
        properties = json.loads(self.tool("octo-sim", "--seed", 1, "--ops", 50, "--json", status=0).stdout)["properties"]
        for name in "election-safety", "durable-ack", "no-lost-write", "convergence", "liveness":
            self.assertEqual(properties[name]["status"], "held", name)

    def test_a_flag_makes_warnings_fail(self):
        self.scenario(check="true")
        self.sim("--seed", 1, "--fail-on-warning")
        self.farm("--fail-on-warning")
        self.scenario(check="true", nodes=2)
        (self.folder / "plans").mkdir()
        self.sim("--seed", 1, "--record", "plans/one.plan")
        for seeds in ("--seed", 1), ("--seeds", "1..2"):
            self.assertIn("exchanged no data", self.sim(*seeds, "-q", "--fail-on-warning", status=1))
        self.tool("octo-sim", "--replay", "plans", "--fail-on-warning", status=1)
        self.farm("--db", "db")
        self.tool("octo-farm", "report", "--fail-on-warning", "--junit", "xml", "db", status=1)
        self.assertEqual([each.get("type") for each in ElementTree.parse(self.folder / "xml").iter("failure")], ["warning"])

    def test_control_characters_do_not_reach_the_terminal(self):
        text = r"a\302\2332J\2351\033]0\007\177\304\233z"  # The last byte of the letter before z is a C1 code, too.
        assertion = json.dumps({"antithesis_assert": {"id": "\x9b\x1b", "assert_type": "sometimes", "condition": False}})
        for keys in ({"check": f"printf %s '{assertion}\n' >>$ANTITHESIS_SDK_LOCAL_OUTPUT\n"
                               f"printf 'octo: reached {text}\nocto: violated {text}\n'"},
                     {"check": "true", "node": f"x=$(printf '{text}'); cp /bin/sh \"$x\"; \"./$x\" -c 'echo \"$0\"; kill -SEGV $$'",
                      "more": "disk:\n  file-system: ext4\n"},
                     {"client": performs((f":{text} 1", f":fail :{text} 1 {text}"))},
                     {"client": performs((":write 1", ":ok :write 1"), (":read nil", f':ok :read "{text}"'))},
                     {"client": performs((f':add "{text}"', f':ok :add "{text}"'), (":read nil", ":ok :read []"))}):
            with self.subTest(keys):
                self.scenario(clients=1, recovery="2s", **keys)
                shown = (self.sim("--seed", 1, "--trace", "-", "--calls", "--history", "history", status=None) +
                         self.sim("--seeds", "1..1", status=None))
                checked = self.tool("octo-check", "history")
                self.assertNotRegex(shown + checked.stdout + checked.stderr, "[\0-\x08\x0b-\x1f\x7f-\x9f\ufffd]")
                self.assertIn("\u011bz", shown)


class WriteBack(Model):
    WRITES = "echo 1234 >new; mv new file"
    STORES = ("python3 -S -c \"import mmap, os, time; m = mmap.mmap(os.open('file', 2), 0); m[:4] = b'1234'\n"
              "while True: time.sleep({})\"")

    def survives(self, profile, age, change):
        """In a plan, a power loss destroys all that it can."""
        self.scenario(setup="echo 0000 >file", check="true", time=f"{age + 103}s", more=f"disk:\n  file-system: {profile}\n",
                      node=f"if [ -e began ]; then echo octo: reached has-$(cat file); else\n"
                           f"touch began; sync .; sleep 100; {change}; fi; exec sleep 9999")
        (self.folder / "plan").write_text(f"octo-plan 2\nscenario test.yaml\nseed 1\nbase calm\nquiet-ns {age + 103}000000000\n\n"
                                          f"crash by=n1 time={age + 100}s fault=power-loss down=100ms\n")
        (probe,) = json.loads(self.tool("octo-sim", "--replay", "plan", "--json", status=0).stdout)["probes"]
        return probe == "has-1234"

    def test_real_file_systems_write_back(self):
        for profile, bound in ("ext4", 45), ("xfs", 75), ("btrfs", 75):
            self.assertEqual([self.survives(profile, bound + more, "echo 1234 1<>file") for more in (-1, 1)], [False, True],
                             profile)

    def test_a_rename_waits_only_for_the_commit_of_the_journal(self):
        self.assertEqual([self.survives("ext4", age, "echo 1234 >new; sync new; mv new file") for age in (9, 11)], [False, True])

    def test_so_does_a_file_that_is_emptied_and_closed(self):
        rewrite = "echo 1 >file; sync file; exec 3>file; echo 1234 >&3; sleep 5"
        self.assertEqual([self.survives("ext4", age, f"{rewrite}; exec 3>&-") for age in (14, 16)], [False, True])
        self.assertFalse(self.survives("ext4", 30, rewrite))

    def test_xfs_does_not_if_the_file_was_empty(self):
        rewrite = ": >file; sync file; echo 1234 >file"
        self.assertEqual([self.survives(profile, 41, rewrite) for profile in ("ext4", "btrfs", "xfs")], [True, True, False])
        self.assertFalse(self.survives("ext4", 41, "rm file; echo 1234 >file"))

    def test_posix_does_not(self):
        self.assertFalse(self.survives("posix", 600, self.WRITES))

    def test_stores_to_a_map_age_too(self):
        for pause in 1, 999:
            self.assertEqual([self.survives("ext4", age, self.STORES.format(pause)) for age in (29, 46)], [False, True], pause)


class InternalErrors(Model):
    """trips.c makes an assertion of the simulator fail when it starts the command TRIP."""
    TRIP = ": trips the simulator"
    REASON = "internal error of the simulator: an assertion fails"

    def tripped(self, name, *words, reason=REASON, **more):
        """The assertion jumps past the code that would free the stream's buffer, so that leaks."""
        variables = {**more, "LD_PRELOAD": str(BUILD / "tests/libtrips.so"),
                     "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0:detect_leaks=0"}
        done = self.tool(name, *words, status=3, env=variables)
        self.assertIn(reason, done.stdout + done.stderr, words)
        return done.stdout

    def test_an_assertion_of_the_simulator_is_no_failure_of_the_programs(self):
        self.scenario(node="echo x >file; exec sleep 1000", check=self.TRIP, time="100ms",
                      **{"check-node": "true", "disk-errors": "on"})
        (self.folder / "plans").mkdir()
        self.run_seed("--record", "plans/a.plan", status=0)
        run = json.loads(self.tripped("octo-sim", "test.yaml", "--seed", 1, "--json"))
        self.assertEqual((run["verdict"], run["signature"]), ("undecided", None))
        seeds = ["--seeds", "1..3"]
        for words in ["--try"], seeds, [*seeds, "--jobs", 2], ["--seed", 1, "--sweep", "swept"]:
            self.tripped("octo-sim", "test.yaml", *words)
        for words in ["plans"], ["plans/a.plan"]:
            self.tripped("octo-sim", "--replay", *words)
        self.tripped("octo-sim", "--replay", "plans", reason="replay this plan alone", TRIP_LATE="1")
        self.tripped("octo-sim", "--replay", "plans/a.plan", reason="assertion failed", TRIP_LATE="1")
        self.tripped("octo-min", "--scenario", "test.yaml", "--seed", 1, "-o", "small.plan")
        self.tripped("octo-farm", "--scenario", "test.yaml", *seeds, "--db", "farm.db", "--junit", "farm.xml")
        self.assertRegex((self.folder / "farm.xml").read_text(), f"<failure[^>]*{self.REASON}")

    def test_it_is_reported_from_the_process_that_makes_the_images(self):
        self.scenario(check="true", **{"setup-once": self.TRIP})
        for variables in {}, {"TRIP_LATE": "1"}:
            self.tripped("octo-sim", "test.yaml", "--seed", 1, reason="assertion fail", **variables)

    def test_it_is_neither_a_smaller_failure_nor_a_fix(self):
        """Only a run in which the node is not started again gets as far as `check`."""
        self.scenario(node="test ! -e old || $(cat $OCTO_FILES/then); touch old; exec sleep 1000", check=self.TRIP)
        (self.folder / "then").write_text("exit 1")
        (self.folder / "given").write_text("octo-plan 2\nscenario test.yaml\nrules 5\n\n"
                                           "crash by=n1 time=500ms fault=kill down=100ms\n")
        self.tripped("octo-min", "given", "--jobs", 1, "-o", "small.plan", reason="internal error", TRIP_LATE="children")
        self.tripped("octo-min", "given", "--jobs", 1, "-o", "small.plan")
        self.assertRegex((self.folder / "small.plan").read_text(), "(?m)^expect crash")
        (self.folder / "then").write_text("true")
        self.tripped("octo-sim", "--verify", "small.plan")
        self.tripped("octo-sim", "--replay", "small.plan", "--near", 2)


class Memory(Model):
    def starve(self, step, *words, statuses=(0, 3, 4)):
        """A bisection ends at the limit at which the last allocation fails."""
        if b"__asan_init" in (TOOLS / "octo-sim").read_bytes():
            self.skipTest("a sanitizer needs terabytes of address space")
        low, high, said = 1 << 28, 1 << 33, ""
        while high - low > step:
            limit = (low + high) // 2
            done = self.tool("octo-sim", *words, "--seed", 1,
                             preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (limit, limit)))
            self.assertIn(done.returncode, statuses, done.stdout + done.stderr)
            low, high = (low, limit) if done.returncode == 0 else (limit, high)
            said += done.stdout
        self.assertIn("the simulator lacks memory", said)
        self.assertIn("seed 1: ok", said)

    def test_a_list_names_the_limit_and_gets_no_defect(self):
        if b"__asan_init" in (TOOLS / "octo-sim").read_bytes():
            self.skipTest("a sanitizer needs terabytes of address space")
        self.scenario(check="true")
        for words in ["test.yaml"], ["--nodes", 3]:
            done = self.tool("octo-sim", *words, "--findings", f"list{len(words)}", "--seeds", "1..2", status=3,
                             preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (100 << 20,) * 2))
            self.assertIn("ulimit -v allows 102400 KiB", done.stderr)
            self.assertNotIn("defect", done.stdout + done.stderr)

    def test_a_limit_on_the_address_space_breaks_nothing(self):
        self.scenario(client="head -c 30000000 /dev/zero; echo\n" + REGISTER, clients=1)
        self.starve(1 << 22, "--scenario", "test.yaml")

    def test_a_recording_of_linked_code_without_memory_is_undecided(self):
        """Just below the least limit that suffices, Linux may kill a process whose stack cannot grow."""
        self.starve(1 << 20, "--ops", 3000, "--record", "run.plan", statuses=(0, 3, 4, -signal.SIGSEGV))

    def test_the_limit_of_a_farm_is_undecided(self):
        self.scenario(node="yes | head -c 40000000 >file; exec sleep 99", check="true", more="disk:\n  file-system: ext4\n")
        self.assertIn("more memory than --memory", self.farm("--memory", 64, "--ndjson", "-", status=4))


class Yaml(Model):
    def written(self, text):
        """Returns the scenario as a plan has it."""
        (self.folder / "test.yaml").write_text("name: test\nsummary: a test\nedition: 1\nmix: none\n" + text)
        self.sim("--seed", 1, "--until", 1, "--record", "plan")
        return [line for line in (self.folder / "plan").read_text().splitlines() if line.startswith("|")]

    def test_lists_anchors_and_merges_mean_the_plain_form(self):
        plain = self.written("""
programs: {workload: register, invoke: cat, functions: 'read, write', survives: 'disk-rot, disk-full',
           rot-files: '*.a, b', rot-kinds: 'flip, zero', excused-signals: 'SIGSEGV, SIGFPE'}
roles:
  db: {node: cat, serves: on, count: 3}
  app: {count: 1, node: cat, serves: on, setup: ls}
actions: {tidy: {run: ls, target: 'db, app'}}
schedule: {crash-target: 'db, app', pause-target: db}
""")
        self.assertIn("|   functions: read, write", plain)
        self.assertEqual(plain, self.written("""
x-common: &common {node: &cat cat, serves: on, count: 2}
programs:
  workload: register
  invoke: *cat
  functions:
    - read
    - write
  <<: {survives: [disk-rot, disk-full], rot-files: ['*.a', b], rot-kinds: [flip, zero], excused-signals: [SIGSEGV, SIGFPE]}
roles:
  db: &db {<<: *common, count: 3}
  app: {count: 1, <<: [*db, *common, {node: other, setup: ls}]}
actions: {tidy: {run: ls, target: &both [db, app]}}
schedule: {crash-target: *both, pause-target: [db]}
"""))

    def test_an_item_keeps_its_comma(self):
        for line, verdict in ("sorry, bye", "ok"), ("other", "ok"), ("bye", "broken"):
            self.scenario(node=f"[ -e ran ] && exec sleep 99; touch ran; sleep 0.1; echo {line}; exit 1", check="true",
                          more="  excused-exits: ['sorry, bye', other]\n")
            self.assertEqual(self.run_seed()["verdict"], verdict, line)


if __name__ == "__main__":
    unittest.main()
