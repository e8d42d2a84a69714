"""The keys of a role that describe a service (docs/programs/services.md), with the programs of the host."""
import json
import unittest

from test_clusters import IDLES, TICKS, Cluster

SLEEPS = ["sleep", "1000"]


class Services(Cluster):
    def roles(self, roles, programs={}, **sections):
        """JSON is YAML too."""
        programs = {"time": "1s", "check": "true"} | programs
        (self.folder / "test.yaml").write_text(json.dumps(
            {"name": "test", "summary": "a test", "edition": 1, "mix": "none",
             "programs": {key: value for key, value in programs.items() if value is not None},
             **({"roles": roles} if roles else {}), **sections}, indent=2, ensure_ascii=False))

    def first(self, kind, pattern=""):
        return self.seen(kind, pattern)[0][0]

    def refusal(self, **how):
        return self.tool("octo-sim", "--scenario", "test.yaml", "--seed", 1, status=2, **how).stderr


class Commands(Services):
    def test_words_reach_the_program_and_the_plan_unchanged(self):
        words = ["", "a b", "$HOME", "it's", "x, y\\", "#: -", "\u00fc\t\"", "l" * 200]
        script = self.folder / "show"
        script.write_text('#!/bin/sh -e\nprintf "<%s>\\n" "$0" "$@"\n')
        script.chmod(0o755)
        self.roles({"list": {"entrypoint": "show", "command": words, "job": "on",
                             "environment": {"PATH": "/nowhere:/octo/files"}},
                    "text": {"command": r'''printf '<%s>\n' "a \"b\" \c" '' d\ e''', "job": "on"}})
        self.assertEqual(self.output("list1").splitlines(), [f"<{word}>" for word in ["/octo/files/show", *words]])
        self.assertEqual((self.folder / "kept/text1.log").read_text(), '<a "b" \\c>\n<>\n<d e>\n')
        self.replays()

    def test_variables(self):
        self.roles({"my-app": {"command": "env", "job": "on", "setup": "echo setup=$A",
                               "environment": ["A=1", "A=x=y", "EMPTY=", "TZ", "a.b=c", "VARIED=role", "GIVEN=role"]}},
                   vary={"VARIED": ["seed"]})
        self.traced("--env", "GIVEN=flag")
        lines = self.logs("n1")
        self.assertLessEqual({"setup=x=y", "A=x=y", "EMPTY=", "a.b=c", "VARIED=seed", "GIVEN=flag", "OCTO_ROLE=my-app",
                              "OCTO_HOSTS_MY_APP=my-app1", "OCTO_RELEASE=1"}, set(lines))
        self.assertFalse({"A=1", "TZ=UTC", "TZ", "VARIED=role", "GIVEN=role"} & set(lines))

    def test_missing_program(self):
        self.roles({"app": {"command": "nosuch"}})
        self.assertIn("app1 cannot start: nosuch gives ENOENT", self.traced(verdict="undecided")["why"])

    def test_names(self):
        self.roles({"db": {"hostname": "Main.example_x", "aliases": "n2, pg", "extra-hosts": {"far": "192.0.2.1"},
                           "node": f"uname -n; getent hosts far; {IDLES}"},
                    "web": {"count": 2, "aliases": ["front"], "command": SLEEPS}, "old": {"count": 1, "node": IDLES}},
                   {"check": "for name in db pg n2 main.example_x web front web2 old; do "
                             "echo $name $(getent hosts $name | cut -d' ' -f1); done; echo $(getent hosts 10.0.0.1)"},
                   steps=["at 100ms pause pg for 100ms"])
        self.traced()
        self.assertEqual(self.logs("c1"), [
            "db 10.0.0.1", "pg 10.0.0.1", "n2 10.0.0.1", "main.example_x 10.0.0.1", "web 10.0.0.2 10.0.0.3",
            "front 10.0.0.2 10.0.0.3", "web2 10.0.0.3", "old", "10.0.0.1 Main.example_x"])
        self.assertEqual([line.split() for line in self.logs("n1")], [["Main.example_x"], ["192.0.2.1", "far"]])
        self.assertEqual(self.nodes_with("fault", "pause"), {"n1"})

    def test_stop_signal_and_timeout(self):
        self.roles({"app": {"node": "trap 'echo got' USR1; while :; do sleep 9; done 2>&-", "stop-signal": "SIGUSR1",
                            "stop-timeout": "500ms"}}, steps=["at 100ms terminate app"])
        self.traced()
        self.assertEqual(self.logs("n1"), ["got"])
        self.assertAlmostEqual(self.first("exit", "killed"), 650, delta=51)

    def test_process_1(self):
        shows = "test -t 1 && t=tty; echo $$ $PPID $t $LC_ALL; (trap 'echo child' TERM; sleep 99 & wait) & wait"
        self.roles({"bare": {"container": "on", "node": f"kill -9 1; (echo log >/proc/1/fd/1); {shows}",
                             "stop-timeout": "300ms"},
                    "helped": {"init": "on", "tty": "on", "node": shows}}, steps=["at 100ms terminate all"])
        self.traced()
        self.assertEqual(self.logs("n1")[:2], ["log", "1 0"])
        self.assertEqual(self.logs("n2")[0], "100 1 tty")
        self.assertEqual(self.nodes_with("exit", "killed"), {"n1"})
        self.assertEqual(self.nodes_with("exit", "good order"), {"n2"})
        self.assertFalse(self.seen("log", "child"))

    def test_container_ends_with_its_command(self):
        self.roles({"app": {"container": "on", "node": "sleep 1000 &"}})
        self.assertEqual(self.traced(verdict="broken")["property"], "crash")

    def test_fault_group_has_one_majority(self):
        members = {f"kv{i}": {"command": SLEEPS, "fault-group": "kv"} for i in range(3)}
        self.roles(members, steps=["at 100ms erase disk of kv0", "at 900ms pause kv for 10ms"])
        self.traced()
        self.assertLessEqual({"n2", "n3"}, self.nodes_with("fault", "pause"))
        self.roles(members, steps=["at 100ms erase disk of kv0, kv1"])
        self.assertIn("erase-budget", self.refusal())


class Start(Services):
    ORDERED = {"web": {"node": f"echo web; {IDLES}", "depends-on": {"migrate": "completed", "db": "started"}},
               "migrate": {"node": "echo migrates; sleep 1; test -e tried || { : >tried; exit 1; }", "job": "on",
                           "restart": "on-failure", "depends-on": {"db": "healthy"}},
               "db": {"node": f"sleep 2.5; : >up; {IDLES}", "health": "test -e up"}}

    def test_order(self):
        self.roles(self.ORDERED, {"setup-cluster": "echo forms; test -e formed || { : >formed; exit 1; }",
                                  "ready": "echo asks; test -e asked || { : >asked; exit 1; }"},
                   steps=["at 100ms stop db", "at 200ms restart web, migrate"])
        self.traced()
        self.assertEqual([detail for *_, detail in self.seen("log")],
                         ["migrates"] * 2 + ["web"] + ["c1 forms"] * 2 + ["c1 asks"] * 2 + ["web"])
        self.assertEqual([detail for *_, detail in self.seen("health", "check")],
                         ["the check exits with status 1"] * 2 + ["the check passes"])
        self.assertLess(self.first("health", "passes"), self.first("log", "migrates"))
        self.assertLess(self.seen("log", "web")[1][0], self.seen("boot")[-1][0])

    def test_no_fault_hits_the_start(self):
        self.roles(self.ORDERED, faults={"kill": "on", "power-loss": "on"})
        for seed in 1, 16:
            self.traced(seed=seed)
            self.assertLess(self.first("serves"), self.first("fault", "kill|power"))
            self.assertNotIn("n2", self.nodes_with("fault", "kill|power"))
        self.replays(16)

    def test_start_that_fails(self):
        slow = {"command": SLEEPS, "health-interval": "50s"}
        for role, programs, kind, why in [
                (slow | {"health": "echo no quorum; false"}, {}, "liveness", "check of db1 has not passed.*no quorum"),
                (slow | {"health": SLEEPS, "health-timeout": "1s"}, {}, "liveness", "it times out"),
                ({"command": SLEEPS, "job": "on"}, {}, "liveness", "the job of db1 has not passed"),
                ({"command": "false", "job": "on"}, {}, "crash", "the job on db1 exits with status 1"),
                (slow, {"setup-cluster": "sleep 50; echo no; false"}, "liveness", "'setup-cluster' has not passed")]:
            with self.subTest(why):
                self.roles({"web": {"command": SLEEPS, "depends-on": "db"}, "db": role}, programs)
                run = self.traced(verdict="broken")
                self.assertEqual(run["property"], kind)
                self.assertRegex(run["why"], why)


class Recovery(Services):
    RESTART = ["at 100ms kill db", "at 900ms start db"]

    def verdict(self, again, programs={}, first=":", steps=RESTART, top={}, **keys):
        """db runs `first` at its first start, and `again` later. It is healthy while it has the file up."""
        node = f"rm -f up; if [ -e old ]; then {again}; else {first}; touch old up; fi; {IDLES}"
        self.roles({"db": {"node": node, "health": "test -e up || { echo stuck; false; }", **keys}},
                   {"health-recovery": "on", "recovery": "6s", **programs}, steps=steps, **top)
        self.latest = self.run_seed()
        return self.latest["verdict"]

    def test_only_the_key_demands_health(self):
        self.assertEqual(self.verdict(":"), "broken")
        self.assertIn("db1 is not healthy after healing", self.latest["why"])
        self.assertIn("its last line: stuck", self.latest["why"])
        self.assertEqual(self.verdict(":", {"health-recovery": None}), "ok")
        for again, verdict in (":", "broken"), ("touch up", "ok"):
            self.assertEqual(self.verdict(again, {"check-node": "true", "check": None}), verdict)
        client = {"client": TICKS, "clients": 1, "check": None}
        self.assertEqual(self.verdict(":", client), "broken")
        self.assertEqual(self.verdict("touch up", client), "ok")
        for stated, verdict in (None, "broken"), ("off", "ok"):
            self.assertEqual(self.verdict(":", client | {"health-recovery": stated}, top={"edition": 2}), verdict)

    def test_brief_health_is_not_enough(self):
        self.assertEqual(self.verdict("touch up; sleep 2; rm up"), "broken")
        self.assertEqual(self.verdict("touch up; sleep 2; exit", restart="always"), "broken")
        self.assertEqual(self.verdict("touch up", health="test ! -e asked || sleep 99; touch asked",
                                      **{"health-timeout": "2s"}), "broken")

    def test_slow_and_flaky_services_pass(self):
        self.assertEqual(self.verdict("sleep 30; touch up", first="sleep 30", **{"health-interval": "4s"}), "ok")
        self.assertEqual(self.verdict("sleep 30; touch up", **{"health-start-period": "30s"}), "ok")
        self.assertEqual(self.verdict("sleep 30; touch up"), "broken")
        self.assertEqual(self.verdict("touch up", **{"health-interval": "1m"}), "ok")
        self.assertEqual(self.verdict(":", health="rm odd || { touch odd; false; }"), "ok")

    def flapping(self, again, **keys):
        self.assertEqual(self.verdict(again, {"recovery": "60s"}, **{"health-interval": "5s", **keys}), "ok", self.latest["why"])
        return " ".join(self.latest["flapping_services"])

    def test_a_service_that_never_settles_is_a_warning(self):
        self.assertRegex(self.flapping("while :; do sleep 25; touch up; sleep 6; rm up; done"),
                         "^db1: unhealthy [5-9] times; its last line: stuck$")
        self.assertEqual(self.flapping("touch up; sleep 25; rm up"), "db1: unhealthy; its last line: stuck")
        self.assertRegex(self.flapping("touch up; sleep 20; echo lost; exit 1", restart="always"),
                         "^db1: [0-9]+ exits, the last after 20 s; lost$")
        self.tool("octo-sim", "test.yaml", "--seed", 1, "--fail-on-warning", status=1)

    def test_the_watch_does_not_end_between_two_checks_or_two_relapses(self):
        for up, down in (28, 100), (14, 14):
            with self.subTest(up=up, down=down):
                self.assertRegex(self.flapping(f"while :; do touch up; sleep {up}; rm up; sleep {down}; done"), "^db1: unhealthy")

    def test_a_service_that_settles_is_no_warning(self):
        self.assertEqual(self.flapping("touch up"), "")
        self.assertEqual(self.flapping("for i in 1 2 3 4; do rm -f up; sleep 25; touch up; sleep 6; done"), "")
        self.assertEqual(self.flapping("touch up; echo >>starts; test $(wc -l <starts) = 5 || { sleep 20; exit 1; }",
                                       restart="always"), "")
        self.assertEqual(self.flapping(":", health="rm odd || { touch odd; false; }"), "")

    def test_lost_disk_excuses(self):
        self.assertEqual(self.verdict(":", first="test $OCTO_JOINS = 0 || exec sleep 1000", steps=["at 100ms erase disk of db"],
                                      **{"erase-budget": 1}), "ok")
        self.assertEqual(self.latest["excused_cases"], {"unhealthy services after damage to a disk": 1})


class Mistakes(Services):
    def test_refusals(self):
        for keys, message in [
                ({"command": "echo $HOME"}, "runs without a shell"), ({"command": "echo 'a"}, "quotes in pairs"),
                ({"command": []}, "needs the command"), ({"command": [["a"]]}, "holds only texts"),
                ({"node": "x"}, "cannot be combined with 'command'"), ({"environment": "A=1 B=2"}, "a list of NAME=VALUE"),
                ({"hostname": "a b"}, "up to 63"), ({"hostname": "x", "count": 2}, "cannot share"),
                ({"hostname": "web1"}, "could be confused"), ({"aliases": ["x"] * 17}, "more than 16"),
                ({"depends-on": "cache"}, "roles of this scenario"), ({"depends-on": "web"}, "cycle"),
                ({"depends-on": {"web": "healthy"}}, "no health check"), ({"depends_on": "x"}, "'depends-on'?"),
                ({"depends-on": {"web": "completed"}}, "job: on"), ({"stop-signal": "HALT"}, "a signal"),
                ({"volumes": ["v:/a/../b"]}, "NAME:/PATH"), ({"volumes": ["/a/", "v://a"]}, "two volumes at /a"),
                ({"job": "on", "restart": "always"}, "is a job"), ({"folder": "srv"}, "absolute"),
                ({"permissions": {"/a": "rw"}}, "/PATH: 600"), ({"permissions": {"/a": "600 :x"}}, "/PATH: 600"),
                ({"files": {"a": "b"}}, "/PATH: TEXT"), ({"files": "/a"}, "/PATH: TEXT"),
                ({"replica-name": "x" * 61}, "up to 60")]:
            with self.subTest(keys):
                self.roles({"db": {"command": SLEEPS} | keys, "web": {"command": SLEEPS, "depends-on": ["db"]}})
                self.assertIn(message, self.refusal())


if __name__ == "__main__":
    unittest.main()
