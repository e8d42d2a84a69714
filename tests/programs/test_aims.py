#!/usr/bin/env python3
"""What Octo aims by itself: outages, faults after moments, ties and episodes (docs/programs/faults.md).

The place of a seed in its group selects its strategy. What it then draws is searched for, never assumed.

usage: test_aims.py BUILD
"""
import json
import re
import unittest

from scenario import EXAMPLES, Case

SECOND = 1000  # Times are in milliseconds.
TICKS = "while echo tick; do sleep 4; done"
# A node is in danger for 2 ms after a moment, three seconds after its first start. It fails if it is killed then.
FRAGILE = """
if [ -e danger ]; then echo octo: violated interrupted; fi
if [ ! -e old ]; then
    : > old
    sleep 3; : > danger; {moment}; sleep 0.002; exec rm danger
fi
"""
# n3 sends twice as much as the others.
CHATTY = """exec python3 -Sc '
import _socket, os, time
socket = _socket.socket(type=_socket.SOCK_DGRAM)
socket.bind(("", 9))
while not time.sleep(0.1 if os.environ["OCTO_NODE"] == "3" else 0.2):
    socket.sendto(b"x", ("10.0.0.1" if os.environ["OCTO_NODE"] != "1" else "10.0.0.2", 9))'
"""
# One file operation in fifty is not on `log`.
APPENDS = "n=$(seq 25); for name in a b c d e f g h; do for i in $n; do echo $i >> log; done; : > rare.$name; done"


class Aims(Case):
    def cluster(self, faults, nodes=3, more="", **programs):
        self.scenario(nodes=nodes, more="faults:\n" + "".join(f"  {kind}\n" for kind in faults) + more,
                      **{"ready": "true", "check": "true", "time": "20s", **programs})

    def faults(self, seed):
        """Returns the crashes, partitions and pauses of a seed as (time, length, line)."""
        self.run_seed("--record", "seed.plan", seed=seed)
        units = {"ns": 1e-6, "us": 1e-3, "ms": 1, "s": SECOND}
        lines = re.finditer(r"(?m)^(?:crash|partition|pause) .*?time=([\d.]+)(\w+).* (?:for|down)=([\d.]+)(\w+).*",
                            (self.folder / "seed.plan").read_text())
        return [(float(line[1]) * units[line[2]], float(line[3]) * units[line[4]], line[0]) for line in lines]

    def search(self, last):
        done = self.tool("octo-sim", "--scenario", "test.yaml", "--json", "--keep-going", "--seeds", f"1..{last}")
        runs = [json.loads(line) for line in done.stdout.splitlines()[:-1]]
        self.assertEqual(len(runs), last, done.stderr)
        return runs

    def undisturbed(self, seed):
        """Returns for how long some fault is the only one to have begun."""
        run = self.faults(seed)
        return max(min(length, later - time)
                   for (time, length, _), (later, _, _) in zip(run, run[1:] + [(20 * SECOND, 0, "")]))

    def find(self, shows, *strategies):
        """Returns the first seed of these strategies that shows a case."""
        seeds = (16 * group + strategy for group in range(30) for strategy in strategies)
        return next(filter(shows, seeds), None) or self.fail(f"30 groups do not show it in {strategies}")

    def test_an_outage_outlasts_long_timeouts(self):
        for kind in "kill", "pause", "partition-minority":
            with self.subTest(kind):
                self.cluster([f"{kind}: on"])
                self.find(lambda seed: self.undisturbed(seed) > 13 * SECOND, 3)
        self.cluster(["partition-minority: on"], aim="off")
        self.assertLessEqual(max(map(self.undisturbed, range(1, 4))), 10 * SECOND)

    def test_the_first_strategy_cuts_off_the_busiest_node(self):
        def shows(seed):
            _, length, line = self.faults(seed)[0]
            return "cut=n1+n2/n3 " in line and length > 5 * SECOND
        self.cluster(["partition-minority: on"], node=CHATTY, time="8s")
        self.find(shows, 1)

    def test_the_leader_goes_when_a_follower_returns(self):
        self.cluster(["kill: on"], leader="I lead", node="[ $OCTO_NODE != 2 ] || echo I lead; exec sleep 1000")

        def shows(seed):
            (time, down, first), (later, _, second) = self.faults(seed)[:2]
            self.assertNotIn("by=n2", first)
            return "by=n2" in second and abs(later - (time + down)) < 300
        self.find(shows, 4)

    def test_a_companion_shares_the_side_of_the_leader(self):
        self.cluster(["partition-minority: on"], nodes=5, leader="I lead",
                     node="[ $OCTO_NODE != 2 ] || echo I lead; exec sleep 1000")

        def shows(seed):
            sides = re.search(r"cut=(\S+)", self.faults(seed)[0][2])[1].split("/")
            return sorted((side.count("n"), "n2" in side) for side in sides) == [(2, True), (3, False)]
        self.find(shows, 7)

    def test_a_seed_of_the_default_mix_has_the_fault_of_its_strategy(self):
        self.scenario(nodes=3, mix="swarm", ready="true", check="true", time="10s")
        for seed in 1, 17, 33, 49, 65, 81:
            self.assertIn("partition", [line.split()[0] for _, _, line in self.faults(seed)])

    def test_each_group_cuts_the_power_of_all_nodes_unless_that_is_off(self):
        for more, expected in ("", True), ("  majority-crash: off\n", False):
            self.scenario(nodes=5, mix="swarm", ready="true", check="true", time="10s",
                          more=f"faults:\n  power-loss: on\n  terminate: off\n  crash-at-io: off\n{more}")
            for seed in 8, 24, 40:
                times = [time for time, _, line in self.faults(seed)[:5] if "fault=power-loss" in line]
                self.assertEqual(times == times[:1] * 5 != [], expected, seed)

    def test_an_outage_waits_for_the_first_success(self):
        self.cluster(["partition-minority: on"], workload="register", functions="read", clients=1, timeout="10s",
                     invoke="""sleep 6; while read op; do echo '{"type": "ok", "value": null}'; done""")
        time, length, _ = self.faults(1)[0]
        self.assertGreater(time, 6 * SECOND)
        self.assertGreater(length, 10 * SECOND)

    def test_a_node_is_killed_after_its_files_rot(self):
        self.cluster(["kill: on", "disk-rot: on"], setup="seq 9999 > data")
        self.find(lambda seed: any(re.match(r'crash by=(n.) .* aim="the start of disk-rot on \1"', line)
                                   for _, _, line in self.faults(seed)), 12)

    def test_groups_take_the_profiles_in_turn(self):
        self.cluster(["power-loss: on"], nodes=1, time="1s")
        profiles = []
        for seed in 2, 18, 34, 50:
            self.run_seed("--trace", "trace", seed=seed)
            profiles += re.findall(r"file-system=(\w+)", (self.folder / "trace").read_text())
        self.assertEqual(profiles, ["btrfs", "ext4", "btrfs", "xfs"])

    def test_power_losses_prefer_rare_file_operations(self):
        self.scenario(node=APPENDS, time="300ms", more="faults:\n  crash-at-io: on\n", **{"check-node": "true"})
        paths = []
        for seed in self.seeds_until("a preference for the rare files"):
            self.run_seed("--record", "seed.plan", seed=seed)
            paths += re.findall(r"(?m)^crash-at-io .*path=(\w+)", (self.folder / "seed.plan").read_text())
            if paths.count("rare") > max(4, len(paths) / 8):
                break

    def test_a_client_does_not_wait_out_a_power_loss(self):
        self.needs("redis-server", "redis")
        self.scenario(node="exec redis-server --protected-mode no --appendonly yes --appendfsync always",
                      workload="set", invoke=f"python3 {EXAMPLES}/redis/redis_set.py", clients=1, time="1s", timeout="1m",
                      more="faults:\n  crash-at-io: on\nnetwork:\n  latency: 10ms\ndisk:\n  latency: 50ms\n")

        def shows(seed):
            self.assertEqual(self.run_seed("--history", "history", seed=seed)["verdict"], "ok")
            return "before its node lost power" in (self.folder / "history").read_text()
        self.find(shows, 2, 6)

    def test_only_an_open_time_is_extended(self):
        self.cluster(["pause: on"])
        self.assertLess(max(run["virtual_ns"] for run in self.search(16)), 27e9)
        path = self.folder / "test.yaml"
        path.write_text(path.read_text().replace('  time: "20s"\n', ""))
        self.assertEqual(max(run["virtual_ns"] for run in self.search(16)) // 10**10, 5)

    def test_every_kind_that_is_on_still_occurs(self):
        kinds = ["kill", "majority-crash", "pause", "partition-minority", "partition-symmetric", "partition-one-way"]
        self.cluster([f"{kind}: on" for kind in kinds], node=TICKS)
        for run in self.search(24):
            self.assertEqual(run["verdict"], "ok", run["why"])
            self.assertEqual({kind for kind, count in run["faults"].items() if count}, set(kinds), run["seed"])

    def test_the_only_node_is_up_for_each_kind_that_is_on(self):
        self.cluster(["kill: on", "power-loss: on", "pause: on", "terminate: on"], nodes=1, time="5s",
                     more="schedule:\n  down: 30s\n")
        for run in self.search(16):
            self.assertEqual((run["verdict"], run["missed_faults"]), ("ok", {}), run["seed"])

    def test_a_setting_of_the_windows_or_a_limit_leaves_the_outages_on(self):
        for more in ("schedule:\n  window: 2s", "schedule:\n  crash-rate: 20%", "schedule:\n  crash-target: same",
                     "require:\n  kill: ..1000"):
            with self.subTest(more):
                self.cluster(["kill: on"], more=more + "\n")
                self.find(lambda seed: max(length for _, length, _ in self.faults(seed)) > 12 * SECOND, 13)

    def test_the_report_says_what_is_off(self):
        for settings, off in (({}, []), ({"aim": "off"}, ["outages and moments: turned off by 'aim'"]),
                              ({"more": "schedule:\n  down: 1s\n"}, ["outages by crash: their length is set by 'down'"]),
                              ({"more": "require:\n  kill: ..1\n"}, ["kill: at its limit in 'require'"])):
            self.cluster(["kill: on"], **settings)
            run = self.run_seed(seed=2)
            self.assertEqual((run["verdict"], list(run["search_off"])), ("ok", off))

    def test_a_stated_interval_and_length_are_kept(self):
        self.cluster(["kill: on"], more="schedule:\n  down: 50ms\n  from: 5s\n  to: 9s\n")
        for time, length, line in (fault for seed in range(1, 9) for fault in self.faults(seed)):
            self.assertTrue(5 * SECOND <= time < 9.5 * SECOND and length <= 50, line)

    def test_a_role_without_faults_gets_none(self):
        (self.folder / "test.yaml").write_text(
            "name: test\nsummary: a test\nedition: 1\nmix: none\n"
            "faults:\n  kill: on\n  majority-crash: on\n  pause: on\n"
            "programs:\n  ready: 'true'\n  check: 'true'\n  time: 10s\nroles:\n"
            f"  safe:\n    count: 1\n    faults: off\n    node: {TICKS}\n  db:\n    count: 3\n    node: {TICKS}\n")
        lines = [line for seed in range(1, 9) for _, _, line in self.faults(seed)]
        self.assertTrue(lines)
        self.assertEqual([line for line in lines if re.search(r"\bn1\b", line)], [])

    def interrupted(self, moment, aim):
        node = f"({FRAGILE.format(moment=moment)}); exec sleep 1000"
        self.cluster(["kill: on"], nodes=1, node=node, time="4s", more="schedule:\n  from: 2800ms\n")
        return self.find(lambda seed: self.run_seed(seed=seed)["signature"] == "always: interrupted" and
                         any(f'aim="n1 {aim}' in line for _, _, line in self.faults(seed)), 2, 3, 4, 5, 6)

    def test_a_fault_follows_a_rare_line(self):
        self.interrupted("for word in one two three four five six; do echo compacting $word; done", "prints 'compacting")

    def test_a_fault_after_a_rename_is_replayed_and_minimized(self):
        seed = self.interrupted(": > state.tmp; mv state.tmp state", "renames 'state.tmp'")
        run = self.run_seed("--record", "seed.plan", seed=seed)
        replay = self.tool("octo-sim", "--replay", "seed.plan", "--strict", "--json", status=1)
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])
        plan = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-q", status=0).stdout
        self.assertEqual(re.findall(r"(?m)^(crash|partition|pause) ", plan), ["crash"])

    def test_a_second_fault_follows_a_restart(self):
        self.cluster(["kill: on"], nodes=1)
        self.find(lambda seed: any('aim="the end of kill on n1"' in line for _, _, line in self.faults(seed)), 10, 11, 12, 13)

    def test_all_nodes_are_killed_at_once_unless_that_is_off(self):
        def most_at_once(setting):
            self.cluster(["kill: on", f"majority-crash: {setting}"], nodes=9, time="10s")
            runs = [[time for time, _, _ in self.faults(seed)] for seed in (2, 8)]
            return max(run.count(time) for run in runs for time in run)
        self.assertEqual((most_at_once("on"), most_at_once("off")), (9, 1))

    def assert_replays(self, seed):
        run = self.run_seed("--record", "seed.plan", seed=seed)
        replay = self.tool("octo-sim", "--replay", "seed.plan", "--strict", "--json")
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])

    def test_a_disk_error_that_may_get_a_tie_keeps_its_variant(self):
        self.cluster(["disk-write-error: 50%"], nodes=1, time="1s", node="while sleep .1; do echo 12345678 >>log; done")
        for seed in 10, 13:
            self.assert_replays(seed)
            lines = re.findall(r"(?m)^io-fault .*what=write .*", (self.folder / "seed.plan").read_text())
            self.assertEqual({"how=" in line for line in lines}, {True})

    def test_errors_of_a_uniform_rate_are_recorded_as_lines_that_can_move(self):
        self.cluster(["disk-write-error: 30%", "disk-sync-error: 30%", "disk-full: on"], nodes=1, time="1s",
                     node="while sleep .1; do dd if=/dev/zero of=log bs=9000 count=2 conv=fsync; sync .; done")

        def errors(seed):
            self.assert_replays(seed)
            plan = (self.folder / "seed.plan").read_text()
            self.assertNotRegex(plan, r"(?m)^disk .*-error")
            return re.findall(r"(?m)^io-fault .*how=(\S+)", plan)

        self.assert_seeds_show({"write-failed", "partly-written", "short-write", "pages-dropped", "pages-never-durable"},
                               errors, least=2, only=False)

    def test_a_fault_that_is_tied_to_an_action_is_replayed_and_minimized(self):
        self.cluster(["kill: on", "move: 50%"], nodes=2, time="8s",
                     node="[ ! -e danger ] || echo octo: violated interrupted; exec sleep 1000",
                     more="actions:\n  move:\n    run: ': > danger; sleep 0.01; rm danger'\n    on: n1\n")
        seed = self.find(lambda seed: any('aim="the start of move' in line for _, _, line in self.faults(seed)[-1:]) and
                         self.run_seed(seed=seed)["signature"] == "always: interrupted", 11, 12, 14)
        self.assert_replays(seed)
        plan = self.tool("octo-min", "seed.plan", "-q", status=0).stdout
        self.assertEqual(re.findall(r"(?m)^(action|crash) ", plan), ["action", "crash"])

    def served(self, more="faults:\n  pause: on\n", **programs):
        """Only reads and writes of a register, which no fault can harm."""
        self.scenario(nodes=3, more=more, **{
            "workload": "register", "functions": "read write", "time": "3s", "timeout": "1s", "recovery": "1s", "load": "100/s",
            "invoke": """while read op; do echo '{"type": "ok", "value": null}'; done""", **programs})
        with (self.folder / "test.yaml").open("a") as scenario:
            scenario.write("oracles:\n  linearizable: off\n  liveness: off\n")

    def recorded(self, seed):
        self.assertEqual(self.run_seed("--record", "seed.plan", seed=seed)["verdict"], "ok")
        return (self.folder / "seed.plan").read_text()

    def test_free_clients_read_a_new_write_just_before_a_node_resumes(self):
        self.served(load="1000/s")

        def shows(seed):
            time, length, line = self.faults(seed)[0]
            ops = re.findall(r'(?m)^op by=c[23] time=([\d.]+)ms node=(n.) command="(\w+)',
                             (self.folder / "seed.plan").read_text())
            during = [(time + length - float(at), f"by={node}" in line, function)
                      for at, node, function in ops if time < float(at) < time + length]
            paused = [(left < 30, function) for left, there, function in during if there]
            return len(during) < 16 and paused[:1] == [(True, "read")] and (False, "write") in [op[1:] for op in during]
        self.assert_replays(self.find(shows, 5))

    def test_varied_conditions_are_lines_of_the_plan(self):
        more = "faults:\n  pause: on\n  link-slow: on\n  clock-offset: on\nclock:\n  offset: 300ms\n"
        wanted = [r"^op by=c1\d ", r"^message-latency by=n. to=n. takes=", r"^clock by=n. what=step at=\d+ step=-?300ms"]
        self.served(more, conditions="varied")
        seed = self.find(lambda seed: all(re.search("(?m)" + line, plan) for plan in [self.recorded(seed)] for line in wanted),
                         1, 2, 4)
        self.assert_replays(seed)
        self.served(more, conditions="varied", clients=3)
        self.assertNotRegex(self.recorded(seed), r"op by=c([4-9]|\d\d) ")
        self.served(more)
        self.assertNotRegex(self.recorded(5), r"op by=c([4-9]|\d\d) |message-latency")

    def test_a_costly_client_is_started_less_often(self):
        self.served(conditions="varied", invoke="for i in $(seq 400); do : </dev/null; done; "
                    """while read op; do echo '{"type": "ok", "value": null}'; done""")
        self.assertLessEqual(len(set(re.findall(r"op by=(c\d+) ", self.recorded(1)))), 4)

    def test_a_check_between_episodes_sees_what_is_later_repaired(self):
        keys = {"conditions": "varied", "settle": "200ms", "time": "5s", "check": "test -s $OCTO_HISTORY && test -e repaired",
                "invoke": """(sleep 5; : >repaired) & while read op; do echo '{"type": "ok", "value": null}'; done"""}
        self.served(**keys, **{"check-episodes": "on"})
        seed = self.find(lambda seed: "always: the command 'check'" in str(self.run_seed(seed=seed)["signature"]), 2, 4)
        self.assert_replays(seed)
        self.assertIn('name="check"', (self.folder / "seed.plan").read_text())
        self.served(**keys)
        self.assertNotIn('name="check"', self.recorded(seed))

    def test_a_check_between_episodes_counts_only_without_faults(self):
        self.served(settle="200ms", check="test -e once || { : >once; sleep 0.3; false; }", **{"check-episodes": "on"})
        for lines, verdict in ("", "broken"), ("pause by=n2 time=1100ms for=10ms\n", "ok"):
            (self.folder / "hand.plan").write_text(
                'octo-plan 2\nscenario test.yaml\nrules 4\n\nop time=100ms command="write 1 1"\n'
                f'action time=1s name="check"\n{lines}')
            done = self.tool("octo-sim", "--replay", "hand.plan", "--strict", "--json")
            self.assertEqual(json.loads(done.stdout)["verdict"], verdict)

    def test_a_check_between_episodes_waits_until_the_cluster_serves(self):
        serves = "read up rest </proc/uptime; [ ${up%.*} -lt 2 ] || [ ${up%.*} -ge 12 ]"
        self.served(conditions="varied", settle="200ms", time="12s", load="5/s", check=serves, **{"check-episodes": "on"},
                    invoke=f"""while read op; do {serves} && type=ok || type=fail
                        echo '{{"type": "'$type'", "value": null}}'; done""")
        self.assertRegex(self.recorded(1), "(?m)^pause ")

    def test_a_check_between_episodes_needs_episodes(self):
        for keys in {}, {"check": "true", "clients": 1}, {"check": "true", "aim": "off"}:
            self.served(**keys, **{"check-episodes": "on"})
            self.assertIn("'check-episodes' needs", self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr)

    def test_aim_is_a_switch(self):
        self.cluster(["kill: on"], aim="sometimes")
        self.assertRegex(self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr, r"test\.yaml.*\d+.*aim")


if __name__ == "__main__":
    unittest.main()
