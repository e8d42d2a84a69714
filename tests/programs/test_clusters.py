"""Roles, actions, upgrades, empty disks and faults of clients (docs/programs/clusters.md), with shell programs."""
import base64
import json
import re
import shutil
import textwrap
import unittest

from scenario import BUILD, Case

IDLES = "exec sleep 1000"
STOPS = "trap 'exit 0' TERM; sleep 1000 & wait"
TICKS = 'while sleep 0.2; do echo "0 :invoke :read nil"; echo "0 :ok :read nil"; done'
ROLES = {"store": {"count": 3, "node": IDLES}, "app": {"count": 2, "node": IDLES, "serves": "on"},
         "proxy": {"count": 1, "node": IDLES}}
EVERY_KIND = "kill pause terminate power-loss crash-at-io clock-offset clock-drift partition-symmetric disk-wipe"


def indented(value, depth=0):
    """JSON's strings are YAML's too."""
    if isinstance(value, list):
        return "".join(f"{'  ' * depth}- {item}\n" for item in value)
    return "".join(f"{'  ' * depth}{key}:\n{indented(item, depth + 1)}" if isinstance(item, (dict, list))
                   else f"{'  ' * depth}{key}: {json.dumps(str(item))}\n" for key, item in value.items())


def on(kinds):
    return dict.fromkeys(kinds.split(), "on")


class Cluster(Case):
    def write(self, programs={}, mix="none", **sections):
        usual = {"time": "2s", **({} if "roles" in sections else {"node": IDLES}),
                 **({} if {"client", "workload", "check-node"} & set(programs) else {"check": "true"})}
        (self.folder / "test.yaml").write_text(indented(
            {"name": "test", "summary": "a test", "edition": 1, "mix": mix, "programs": usual | programs,
             **sections}))

    def served(self, workload, flaws="", programs={}, **sections):
        shutil.copy(BUILD / "tests/workloads", self.folder)
        node = {} if "roles" in sections else {"node": f"exec $OCTO_FILES/workloads serve {workload} {flaws}"}
        self.write({"workload": workload, "time": "600ms", "recovery": "3s", **node,
                    "invoke": "exec $OCTO_FILES/workloads invoke", **programs}, **sections)

    def traced(self, *words, seed=1, verdict="ok"):
        """Returns the run, and its trace as (milliseconds, node, kind, detail)."""
        run = self.run_seed("--trace", "run.trace", *words, seed=seed)
        self.assertEqual(run["verdict"], verdict, run)
        lines = (re.match(r" *\d+ +([\d.]+) (\S+) \S +\S+ +(\S+) +(.*)", line)
                 for line in (self.folder / "run.trace").read_text().splitlines())
        self.lines = [(float(line[1]) / 1000, *line.groups()[1:]) for line in lines if line]
        return run

    def seen(self, kind, pattern=""):
        return [(time, node, detail) for time, node, what, detail in self.lines
                if what == kind and re.search(pattern, detail)]

    def logs(self, name):
        """Returns what a node, a client or an action has printed."""
        return [detail.removeprefix(f"{name} ") for _, node, detail in self.seen("log")
                if node == name or (node == "--" and detail.startswith(f"{name} "))]

    def over_seeds(self, count, kind, pattern=""):
        found = []
        for seed in range(1, count + 1):
            self.traced(seed=seed)
            found += self.seen(kind, pattern)
        return found

    def assert_traces_show(self, wanted, shown, **how):
        """shown() looks at the trace of one seed. Returns the last seed."""
        return self.assert_seeds_show(wanted, lambda seed: self.traced(seed=seed) and shown(), **how)

    def nodes_with(self, kind, pattern=""):
        return {node for _, node, _ in self.seen(kind, pattern)}

    def replays(self, seed=1):
        """Returns the lines of the seed's plan, after checking that they give the same run."""
        run = self.run_seed("--record", "run.plan", seed=seed)
        again = json.loads(self.tool("octo-sim", "--replay", "run.plan", "--strict", "--json").stdout)
        self.assertEqual(again["hash"], run["hash"])
        self.assertFalse(again.get("stale"), again)
        return (self.folder / "run.plan").read_text()


class Roles(Cluster):
    def test_each_role_has_its_commands_names_and_variables(self):
        tell = 'echo $(hostname) $OCTO_NODE $OCTO_ROLE $OCTO_ROLE_INDEX $(cat once own); ' + IDLES
        self.write({"setup": "echo shared >own", "setup-once": "echo all >once",
                    "check": "echo $OCTO_HOSTS_DB_X, $OCTO_HOSTS_LOG; getent hosts db-x2 n3 10.0.0.1"},
                   roles={"log": {"count": 1, "node": tell},
                          "db-x": {"count": 2, "node": tell, "setup": "echo mine >own",
                                   "setup-once": "echo db >once"}})
        self.traced()
        self.assertEqual([self.logs(f"n{id}") for id in (1, 2, 3)],
                         [["log1 1 log 1 all shared"], ["db-x1 2 db-x 1 db mine"], ["db-x2 3 db-x 2 db mine"]])
        self.assertEqual([line.split() for line in self.logs("c1")],
                         [["db-x1", "db-x2,", "log1"], ["10.0.0.3", "db-x2"], ["10.0.0.3", "n3"], ["10.0.0.1", "log1"]])

    def test_operations_go_to_the_role_that_serves(self):
        self.write({"workload": "register", "time": "300ms", "functions": "read",
                    "invoke": """while read -r op; do echo "$op" >&2; echo '{"type":"ok","value":null}'; done"""},
                   roles=ROLES)
        run = self.traced()
        self.assertEqual({json.loads(line[3:])["node"] for _, _, line in self.seen("log")}, {"app1", "app2"})
        self.assertFalse(run.get("unread_nodes") or run.get("idle_nodes"), run)

    def test_a_spared_role_gets_no_fault(self):
        writes = "while sleep 0.3; do echo >>file; sync file; done"
        self.write({"time": "3s"}, faults=on(EVERY_KIND), schedule={"down": "100ms", "pause": "100ms"},
                   roles={"store": {"count": 2, "node": writes, "faults": "off"}, "db": {"count": 3, "node": writes}})

        def targets():
            for _, _, detail in self.seen("fault", r"cut=\S*n[12]"):
                sides = re.search(r"cut=(\S+)", detail)[1].split("|")
                self.assertTrue(any({"n1", "n2"} <= set(side.split("+")) for side in sides), detail)
            return self.nodes_with("fault")

        self.assert_traces_show({"--", "n3", "n4", "n5"}, targets, least=3)

    def test_targets_take_roles_lists_and_clients(self):
        for key, kind, names, hit in (("crash", "kill", "app", {"n4", "n5"}),
                                      ("pause", "pause", "n1, proxy1", {"n1", "n6"}),
                                      ("fault", "kill", "store2 n5", {"n2", "n5"})):
            self.write(roles=ROLES, faults=on(kind), schedule={
                f"{key}-target": names, "window": "100ms", "down" if kind == "kill" else "pause": "10ms"})
            self.assert_traces_show(hit, lambda: self.nodes_with("fault", kind), least=2)
        self.write({"client": TICKS}, faults=on("kill"), schedule={"crash-target": "c2", "down": "10ms"})
        self.assertEqual({detail[:12] for _, _, detail in self.over_seeds(1, "client", "killed")}, {"c2 is killed"})
        self.assertFalse(self.seen("fault"))

    def test_seeds_draw_faults_by_role(self):
        self.write({"time": "4s"}, roles=ROLES, faults=on("partition-symmetric majority-crash"),
                   schedule={"window": "40ms", "partition-rate": "100%", "crash-rate": "10%", "down": "1ms"})

        def drawn():
            for _, _, detail in self.seen("fault", "cut="):
                yield frozenset(detail.split("cut=")[1].split("|"))
            for time, _, _ in self.seen("fault", "majority"):
                nodes = {node for at, node, _ in self.seen("fault", "^kill") if at == time}
                if len(nodes) == 2 and nodes < {"n1", "n2", "n3"}:
                    yield "a majority of the stores"

        cuts = ("n1+n2+n3", "n4+n5"), ("n1", "n2+n3"), ("n4", "n5"), ("n6", "n1+n2+n3+n4+n5")
        self.assert_traces_show({*map(frozenset, cuts), "a majority of the stores"}, drawn, only=False)

    def test_availability_is_that_of_the_role_that_serves(self):
        roles = {"store": {"count": 2, "node": IDLES}, "db": {"count": 3, "node": IDLES, "serves": "on"}}
        self.write({"client": TICKS, "clients": 1, "availability": "500ms", "time": "1s"}, roles=roles,
                   faults=on("node-deaf"))
        self.assertLessEqual({node for _, node, _ in self.over_seeds(3, "fault", "node-deaf")}, {"n3", "n4", "n5"})
        waits = 'sleep 1; echo "0 :invoke :read nil"; sleep 1; echo "0 :ok :read nil"; ' + TICKS
        for node, verdict in ("store1", "ok"), ("db1", "broken"):
            self.write({"client": waits, "clients": 1, "availability": "500ms", "time": "3s"}, roles=roles,
                       steps=[f"at 900ms stop {node} for 1500ms"])
            self.traced(verdict=verdict)

    def test_stories_and_diagrams_use_the_names(self):
        node = "if [ -e ran ]; then echo n2 is lost; exit 3; fi; touch ran; " + IDLES
        self.write(roles={"log": {"count": 1, "node": IDLES}, "db": {"count": 1, "node": node}},
                   actions={"backup": "true"}, steps=["at 500ms run backup on db1", "at 1s restart db"])
        self.assertNotIn("db1", self.run_seed("--trace", "run.trace", "--html", "run.html")["signature"])
        story = self.tool("octo-view", "run.trace", "--story", "-").stdout
        for words in "the action 'backup' for db1 succeeds", "db1 is killed", "db1 | n2 is lost", "'node' on db1 exits":
            self.assertIn(words, story)
        page = (self.folder / "run.html").read_text()
        data = base64.b64decode(re.search(r'<script id="run" type="text/plain">(.*?)<', page)[1])
        words = json.loads(data[4:4 + int.from_bytes(data[:4], "little")])["words"]
        self.assertEqual(words["host"][1:3], ["log1", "db1"])
        self.assertIn("backup succeeds", words["mark"])


class Actions(Cluster):
    def test_a_step_runs_an_action_on_its_own_computer_or_on_a_node(self):
        self.write({"node": "echo data >file; " + IDLES, "check": "cat note"},
                   actions={"away": "echo $(hostname) $OCTO_TARGET $OCTO_TARGET_ADDRESS | tee note",
                            "there": {"on": "n3", "run": "sleep 1000 & echo $(hostname) $(cat file)"}},
                   steps=["at 1s run away on n2", "at 1s run there"], require={"action-away": 1})
        run = self.traced()
        self.assertEqual([self.logs(name) for name in ("a1", "a2", "c1")],
                         [["a1 n2 10.0.0.2"], ["n3 data"], ["a1 n2 10.0.0.2"]])
        self.assertEqual(run["probes"], {"action-away": 1, "action-there": 1})

    def test_only_steps_run_actions_without_a_mix(self):
        self.write(actions={"add_member": "true"})
        self.assertFalse(self.over_seeds(2, "action"))

    def test_an_action_that_never_succeeds_is_reported(self):
        self.write(actions={"fails": "echo no quorum; exit 1", "hangs": {"run": IDLES, "timeout": "3s"},
                            "dies": {"on": "n1", "run": IDLES}, "works": "true"},
                   steps=["at 500ms run fails, run hangs, run dies, run works", "at 1s restart n1"])
        run = self.traced()
        self.assertEqual(set(run["failed_actions"]), {"fails", "hangs", "dies"})
        self.assertEqual([(round(time, -2), detail) for time, _, detail in self.seen("action", "fails;")],
                         [(500, "fails fails; it exits with status 1: no quorum"),
                          (1000, "dies fails; its node has stopped"),
                          (3500, "hangs fails; it is killed after its 'timeout'")])
        self.assertGreater(self.seen("check")[0][0], 3500)

    def test_a_node_still_crashes_beside_an_action(self):
        self.write({"node": "sleep 1"}, nodes=1, actions={"there": {"on": "n1", "run": IDLES}},
                   steps=["at 500ms run there"])
        self.assertIn("the command 'node' on n1 exits", self.traced(verdict="broken")["why"])

    def test_seeds_draw_actions_and_faults_hit_them(self):
        self.write({"time": "8s"}, mix="swarm", faults=on("kill"), schedule={"down": "10ms", "window": "500ms"},
                   actions={"compact": "sleep 0.2", "backup": "sleep 0.2"})
        names, hit = set(), 0
        for seed in self.seeds_until("both actions, and a kill during one"):
            self.traced(seed=seed)
            actions = self.seen("action")
            names |= {detail.split()[0] for _, _, detail in actions}
            self.assertEqual([detail.split()[1] for _, _, detail in actions],
                             ["begins", "succeeds"] * (len(actions) // 2))
            hit += sum(begins[0] < kill[0] < ends[0] for begins, ends in zip(actions[::2], actions[1::2])
                       for kill in self.seen("fault", "^kill"))
            if names == {"compact", "backup"} and hit:
                break

    def test_the_minimizer_leaves_the_actions_that_a_failure_needs(self):
        self.write({"time": "4s", "check": "! test -e broken"}, nodes=1, schedule={"window": "300ms"},
                   actions={"idle": "true", "load": "touch loaded", "fire": "! test -e loaded || touch broken"},
                   faults={"idle": "90%", "load": "90%", "fire": "90%"})
        for seed in self.seeds_until("a failure with more than five actions"):
            plan = self.replays(seed)
            if plan.count("\naction time=") > 5 and re.search(r'(?s)name="load".*name="fire"', plan):
                break
        self.tool("octo-min", "run.plan", "-o", "small.plan", "--jobs", "1", status=0)
        self.assertEqual(re.findall(r'^action .*name="(\w+)"', (self.folder / "small.plan").read_text(), re.M),
                         ["load", "fire"])

    def test_spares_join_and_members_leave(self):
        node = "echo $OCTO_JOINS $OCTO_MEMBERS $(ls); touch old; " + STOPS
        self.write({"time": "3s"}, roles={"db": {"count": 4, "spares": 2, "node": node}},
                   actions={"add": {"run": "true", "after": "start"}, "remove": {"run": "true", "after": "stop"},
                            "meet": {"run": "sleep 0.1", "before": "start"}},
                   steps=["at 500ms start db", "at 1s run add on db3", "at 1500ms run remove on db1",
                          "at 2s run meet on db1"])
        run = self.traced()
        self.assertEqual([self.logs(f"n{id}") for id in (1, 3, 4)],
                         [["0 db1 db2", "1 db1 db2 db3"], ["1 db1 db2 db3"], []])
        self.assertEqual([round(time, -2) for time, _, _ in self.seen("boot")], [0, 0, 1000, 2000])
        self.assertNotIn("db4", run["isolated_nodes"])
        self.write({"node": node, "spares": 1}, steps=["at 1s start n3"])
        self.traced()
        self.assertEqual(self.logs("n3"), ["1 n1 n2 n3"])

    def test_a_member_may_exit_when_it_is_removed_and_the_budget_holds(self):
        self.write({"time": "4s", "node": "echo $$ >pid; until [ -e gone ]; do sleep 0.2; done; exit 1"}, nodes=5,
                   actions={"remove": {"run": "sleep 0.5", "after": "stop"}, "tell": {"on": "n1", "run": "touch gone"}},
                   steps=["at 100ms run remove on n1, run tell"], faults={"remove": "100%"},
                   schedule={"window": "200ms"})
        self.traced()
        self.assertEqual(len(self.seen("exit", "as an action takes it out of service")), 1)
        self.assertEqual(len(self.seen("spare", "out of service")), 2)


class Replacements(Cluster):
    RELEASES = "echo $OCTO_RELEASE $(ls); touch data; trap 'touch flushed; exit 0' TERM; sleep 1000 & wait"

    def test_an_upgrade_stops_in_good_order_and_rolls(self):
        self.write({"node": self.RELEASES, "settle": "500ms"}, steps=["at 1s upgrade all", "at 2s roll back n1"])
        self.traced()
        self.assertEqual([self.logs(f"n{id}") for id in (1, 3)],
                         [["1", "2 data flushed", "1 data flushed"], ["1", "2 data flushed"]])
        times = [time for time, _, _ in self.seen("release", "upgraded")]
        self.assertTrue(times[0] == 1000 and times[1] >= 1600 and times[2] >= times[1] + 600, times)
        self.assertGreater(self.seen("check")[0][0], times[2] + 600)

    def test_terminate_keeps_a_node_down(self):
        self.write({"node": self.RELEASES}, steps=["at 500ms terminate n2 for 1s"])
        self.traced()
        self.assertEqual(self.seen("log", "flushed")[0][1:], ("n2", "1 data flushed"))
        self.assertEqual(self.seen("boot")[-1][0], 1500)

    def test_seeds_upgrade_one_node_at_a_time_and_roll_back(self):
        self.write({"node": self.RELEASES, "time": "12s", "settle": "300ms"}, faults=on("upgrade"),
                   schedule={"down": "400ms"})
        for seed in self.seeds_until("an upgrade of all nodes"):
            self.traced(seed=seed)
            changes = self.seen("release")
            self.assertTrue(all(b[0] > a[0] + 300 for a, b in zip(changes, changes[1:])), changes)
            if len(changes) >= 3:
                break
        self.assertEqual(sorted(node for _, node, _ in changes), ["n1", "n2", "n3"])
        self.write({"node": self.RELEASES, "time": "12s", "settle": "300ms"}, faults=on("upgrade rollback"))
        self.assertRegex(self.replays(),
                         r"(?s)\nrelease by=n\d time=\S+ how=upgrade.*\nrelease by=n\d time=\S+ how=rollback")

    def test_an_erased_node_is_set_up_again(self):
        for more in {}, {"check-node": "! grep -q 1 || test -e data"}:
            self.write({"node": self.RELEASES, "setup": "touch new", "check": "true", **more},
                       steps=["at 1s erase log of n2"])
            self.traced()
            self.assertEqual(self.logs("n2")[:2], ["1 new", "1 new"])

    def test_empty_disks_stay_within_the_budget(self):
        for budget, most in ({}, 2), ({"erase-budget": 4}, 4):
            self.write({"time": "4s", **budget}, nodes=5, faults=on("disk-wipe"),
                       schedule={"window": "100ms", "down": "1ms", "damage-rate": "100%"})
            seed = self.assert_traces_show(range(most), lambda: range(len(self.nodes_with("fault", "disk-wipe"))))
        self.assertIn("fault=disk-wipe", self.replays(seed))

    def test_nothing_of_this_comes_unasked(self):
        self.write({"client": TICKS, "clients": 1}, mix="all")
        self.traced()
        self.assertFalse(self.seen("client") + self.seen("release") + self.seen("fault", "disk-wipe"))
        self.write({"client": TICKS, "clients": 1, "time": "6s", "settle": "1ms",
                    "survives": "client-crash, client-pause, client-partition, upgrade, disk-wipe"}, mix="all",
                   schedule={"window": "200ms", "down": "50ms", "pause": "50ms", "cut": "50ms"})
        kinds = ("client", "killed"), ("client", "paused"), ("client", "cut off"), ("release", ""), ("fault", "disk-wipe")
        self.replays(self.assert_traces_show(kinds, lambda: {kind for kind in kinds if self.seen(*kind)}))


class Clients(Cluster):
    def test_steps_pause_and_kill_a_client(self):
        self.write({"client": "echo start $OCTO_RESTARTS; " + TICKS, "clients": 2, "time": "3s"}, nodes=1,
                   steps=["at 500ms pause c1 for 2s", "at 1s kill c2", "at 2s start c2"])
        self.traced()
        for client, silent in (1, (500, 2500)), (2, (1000, 2000)):
            times = [time for time, _, _ in self.seen("request", f"client={client} ")]
            self.assertFalse([time for time in times if silent[0] < time < silent[1]])
            self.assertTrue(times[0] < silent[0] and times[-1] > silent[1])
        self.assertEqual(self.logs("c2"), ["start 0", "start 1"])

    def test_a_cut_parts_one_client_only(self):
        for step in "cut c1 from the others", "cut n1 from c1":
            self.served("register", nodes=1, programs={"clients": 2}, steps=[f"at 100ms {step} for 400ms"])
            self.traced()
            begins = self.seen("serves")[0][0]
            self.assertEqual({detail.split()[0] for time, _, detail in self.seen("reply")
                              if begins + 150 < time < begins + 500}, {"client=2"})

    def test_a_killed_client_is_no_crash_and_a_paused_one_has_no_timeout(self):
        self.served("queue", nodes=1, programs={"timeout": "100ms", "time": "1s"},
                    faults=on("client-crash client-pause"),
                    schedule={"window": "50ms", "pause": "400ms", "down": "20ms"})
        run = self.traced()
        self.assertTrue(run["faults"]["client-crash"] and run["probes"]["client-pause"], run)
        self.assertEqual(run["faults"]["pause"], run["probes"]["client-pause"])
        self.assertFalse(self.seen("reply", "no answer"))
        self.assertIn("client-fault by=c", self.replays())

    def test_a_paused_holder_outlives_its_lease(self):
        pauses = {"faults": on("client-pause"), "schedule": {"window": "100ms", "pause": "2s"}}
        self.served("lock", "expires", nodes=1, programs={"time": "2s"})
        self.traced()
        self.served("lock", "expires", nodes=1, programs={"time": "2s"}, **pauses)
        self.failing_run("consistency: two-holders")
        self.served("lock", nodes=1, programs={"time": "2s"}, **pauses)
        self.traced()


class Mistakes(Cluster):
    HEAD = "name: test\nsummary: a test\nhost: programs\nprograms:\n  check: 'true'\n"
    DB = "roles:\n  db:\n    count: 2\n    node: x\n"
    # The mistake is in the line that ends with '#'.
    ROWS = [
        ("roles: 3 #", "'roles' needs a name for each role"),
        ("roles: #\n  - db", "'roles' needs a name for each role"),
        ("roles:\n  db: 3 #", "the role 'db' needs indented lines"),
        ("roles:\n  db: #\n    node: x", "needs a 'count'"),
        ("roles:\n  db: #\n    count: 1", "needs the command 'node'"),
        ("roles:\n  db:\n    count: 0 #", "'count' needs"),
        (DB + "    serve: on #", "unknown key 'serve' in 'db'; did you mean 'serves'?"),
        (DB + "    faults: some #", "'faults' needs on"),
        (DB + "    node: y #", "given twice"),
        (DB + "    setup:\n      more: x #", "not more sections"),
        (DB + "  web:\n    count: 14 #", "at most 15 nodes, not 16"),
        (DB + "  db1: #\n    count: 1", "could be confused"),
        (DB + "nodes: 2 #", "each role has its own 'count'"),
        ("  node: x #\n" + DB, "each role has its own 'node'"),
        ("  workload: set\n  invoke: x\nroles: #\n  a-b: {count: 1, node: x}\n  b: {count: 1, node: x}",
         "'serves: on'"),
        *((f"roles:\n  {name}: #\n    count: 1", "cannot be called")
          for name in "n c n2 leader all the for stop".split()),
        ("roles:\n  my_db: #\n    count: 1", "part of host names"),
        ("roles:\n  DB: #\n    count: 1", "begins with a lowercase letter"),
        (DB + "schedule:\n  crash-target: db, web #", "'web' is not in this scenario"),
        (DB + "schedule:\n  crash-target: n3 #", "'n3' is not in this scenario"),
        (DB + "    faults: off\nschedule:\n  crash-target: db #", "spares"),
        (DB + "steps:\n  - at 1s stop db3 #", "not 'db3'"),
        (DB + "steps:\n  - at 1s start dv #", "not 'dv'"),
        (DB + "steps:\n  - at 1s pause c1 for 1s #", "not 'c1'"),
        (DB + "steps:\n  - at 1s erase log of db1 #", "'erase-budget'"),
        (DB + "steps:\n  - at 1s run compact #", "a name from the section 'actions', not 'compact'"),
        ("  client: x\n" + DB + "steps:\n  - at 1s upgrade c1 #", "apply to a client"),
        (DB + "faults:\n  client-pause: on #", "needs a 'client' or a 'workload'"),
        (DB + "faults:\n  rollback: on #", "needs 'upgrade'"),
        (DB + "faults:\n  upgrad: on #", "did you mean 'upgrade'?"),
        (DB + "actions:\n  compact: '' #", "needs a shell command"),
        (DB + "actions:\n  Com pact: x #", "the name of an action"),
        (DB + "actions:\n  x: #\n    on: db", "needs the command 'run'"),
        (DB + "actions:\n  x:\n    on: web #", "'web' is not in this scenario"),
        (DB + "actions:\n  x:\n    on: leader #", "needs the key 'leader'"),
        (DB + "actions:\n  x:\n    command: y #", "the keys are run, target"),
        (DB + "actions:\n  x:\n    on: db\n    after: stop #", "only one of"),
        (DB + "actions:\n  x: #\n    run: y\n    after: start", "no node to start"),
    ]

    def test_each_has_a_message_with_its_line(self):
        for text, words in self.ROWS:
            lines = (self.HEAD + text).splitlines()
            (self.folder / "test.yaml").write_text(self.HEAD + text + "\n")
            line = 1 + next(at for at, line in enumerate(lines) if line.endswith("#"))
            with self.subTest(text):
                self.assertRegex(self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr,
                                 f"test.yaml:{line}: .*{re.escape(words)}")

    def test_roles_may_be_indented_with_tabs(self):
        (self.folder / "test.yaml").write_text(self.HEAD + "  time: 1s\nmix: none\n" + textwrap.dedent("""\
            roles:
            \tdb:
            \t\tcount: 1
            \t\tnode: |
            \t\t\techo $OCTO_ROLE
            \t\t\texec sleep 1000
            """))
        self.assertEqual(self.output("db1"), "db\n")

    def test_the_number_of_nodes_is_that_of_the_roles(self):
        self.write(roles=ROLES)
        for nodes in 5, 7:
            self.assertIn("the sum of their counts",
                          self.tool("octo-sim", "--scenario", "test.yaml", "--nodes", nodes, status=2).stderr)

    def test_lines_of_plans(self):
        self.write({"client": TICKS, "clients": 1}, actions={"backup": "echo $OCTO_TARGET"})
        for line, status, words in (('action time=1s name="backup" node=n2', 0, ""),
                                    ('action time=1s name="other"', 5, "no effect"),
                                    ("client-fault by=c2 time=1s how=kill for=1s", 5, "no effect"),
                                    ("release by=n1 time=1s how=rollback", 5, "no effect"),
                                    ("action time=1s", 2, "needs name="),
                                    ('action time=1s name="backup" node=n4', 2, "only nodes of the cluster"),
                                    ("client-fault by=n1 time=1s how=kill for=1s", 2, "with a client"),
                                    ("release time=1s how=upgrade", 2, "with its node")):
            (self.folder / "hand.plan").write_text(f"octo-plan 2\nscenario test.yaml\n\n{line}\n")
            done = self.tool("octo-sim", "--replay", "hand.plan", "--strict", status=status)
            self.assertIn(words, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
