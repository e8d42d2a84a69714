#!/usr/bin/env python3
"""The faults that Octo aims by itself: outages, and faults after moments (docs/search.md).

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

    def longest_undisturbed(self, last):
        """Returns for how long some fault is the only one to have begun."""
        runs = [self.faults(seed) for seed in range(1, last + 1)]
        return max(min(length, later - time) for run in runs
                   for (time, length, _), (later, _, _) in zip(run, run[1:] + [(20 * SECOND, 0, "")]))

    def test_an_outage_outlasts_long_timeouts(self):
        for kind in "kill", "pause", "partition-minority":
            with self.subTest(kind):
                self.cluster([f"{kind}: on"])
                self.assertGreater(self.longest_undisturbed(10), 13 * SECOND)
        self.cluster(["partition-minority: on"], aim="off")
        self.assertLess(self.longest_undisturbed(10), 10 * SECOND)

    def test_the_first_seed_cuts_off_the_busiest_node(self):
        self.cluster(["partition-minority: on"], node=CHATTY, time="8s")
        _, length, line = self.faults(1)[0]
        self.assertRegex(line, r"cut=n1\+n2/n3 ")
        self.assertGreater(length, 5 * SECOND)

    def test_the_leader_goes_when_a_follower_returns(self):
        self.cluster(["kill: on"], leader="I lead", node="[ $OCTO_NODE != 2 ] || echo I lead; exec sleep 1000")
        (time, down, first), (later, _, second) = self.faults(4)[:2]
        self.assertEqual(("by=n2" in first, "by=n2" in second), (False, True))
        self.assertLess(abs(later - (time + down)), 300)

    def test_a_companion_shares_the_side_of_the_leader(self):
        self.cluster(["partition-minority: on"], nodes=5, leader="I lead",
                     node="[ $OCTO_NODE != 2 ] || echo I lead; exec sleep 1000")
        sides = re.search(r"cut=(\S+)", self.faults(7)[0][2])[1].split("/")
        self.assertEqual(sorted((side.count("n"), "n2" in side) for side in sides), [(2, True), (3, False)])

    def test_a_seed_of_the_default_mix_has_the_fault_of_its_strategy(self):
        self.scenario(nodes=3, mix="swarm", ready="true", check="true", time="10s")
        for seed in 1, 17, 33, 49, 65, 81:
            self.assertRegex(self.faults(seed)[0][2], "^partition ")

    def test_each_group_cuts_the_power_of_all_nodes_unless_that_is_off(self):
        for more, expected in ("", True), ("  majority-crash: off\n", False):
            self.scenario(nodes=5, mix="swarm", ready="true", check="true", time="10s",
                          more=f"faults:\n  power-loss: on\n{more}")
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
        self.run_seed("--record", "seed.plan", seed=12)
        lines = re.findall(r"(?m)^(damage|crash) by=(n.)", (self.folder / "seed.plan").read_text())
        after = [later == ("crash", node) for (what, node), later in zip(lines, lines[1:]) if what == "damage"]
        self.assertGreaterEqual(2 * sum(after), max(len(after), 2), lines)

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
        for seed in 2, 3, 4, 5, 6, 9, 10, 11:
            self.run_seed("--record", "seed.plan", seed=seed)
            paths += re.findall(r"(?m)^crash-at-io .*path=(\w+)", (self.folder / "seed.plan").read_text())
        self.assertGreater(paths.count("rare"), max(2, len(paths) / 8), paths)

    def test_a_client_does_not_wait_out_a_power_loss(self):
        self.needs("redis-server", "redis")
        self.scenario(node="exec redis-server --protected-mode no --appendonly yes --appendfsync always",
                      workload="set", invoke=f"python3 {EXAMPLES}/redis_set.py", clients=1, time="1s", timeout="1m",
                      more="faults:\n  crash-at-io: on\nnetwork:\n  latency: 10ms\ndisk:\n  latency: 50ms\n")
        run = self.run_seed("--history", "history", seed=2)
        self.assertIn("before its node lost power", (self.folder / "history").read_text())
        self.assertEqual(run["verdict"], "ok")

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

    def asked_for(self, kinds, seed, nodes=3, more=""):
        """Checks that these kinds occur beside those that the seed draws, and returns the counts of all."""
        (self.folder / "test.yaml").write_text(
            f"name: t\nsummary: t\nhost: programs\nnodes: {nodes}\nfaults:\n" +
            "".join(f"  {kind}: on\n" for kind in kinds) +
            f"programs:\n  node: exec sleep 999\n  ready: 'true'\n  check: 'true'\n{more}")
        run = self.run_seed("--record", "plan", seed=seed)
        self.assertEqual(run["verdict"], "ok", run["why"])
        self.assertTrue(all(run["faults"][kind] for kind in kinds), run["faults"])
        replay = self.tool("octo-sim", "--replay", "plan", "--json", "--strict", status=0)
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])
        return run["faults"]

    def test_the_last_window_goes_to_a_kind_that_is_asked_for(self):
        """After this seed's outage, kinds that it has only drawn are missing too."""
        self.assertEqual(self.asked_for(["power-loss"], 611)["power-loss"], 1)

    def test_a_node_is_up_for_a_kind_that_is_asked_for(self):
        """These seeds draw a crash or a termination that would keep the last node down until the faults end."""
        each = ["power-loss", "kill", "pause"]
        for kinds, seed, nodes in ((each, 90, 3), (each, 94, 3), (each, 345, 3), (each, 111, 3), (each, 380, 1),
                                   (["majority-crash", "pause"], 143, 3)):
            with self.subTest(seed=seed):
                self.asked_for(kinds, seed, nodes, "  time: 10s\n")

    def test_the_last_crash_of_a_majority_does_not_miss(self):
        """This seed selects the two nodes that are down already."""
        self.asked_for(["kill", "power-loss", "majority-crash", "terminate", "pause", "partition-symmetric"], 107,
                       more="  time: 10s\n")

    def test_a_stated_schedule_is_kept(self):
        for schedule in "window: 2s", "crash-rate: 20%", "crash-target: same":
            with self.subTest(schedule):
                hashes = []
                for aim in "on", "off":
                    self.cluster(["kill: on"], more=f"schedule:\n  {schedule}\n", aim=aim)
                    hashes.append([run["hash"] for run in self.search(4)])
                self.assertEqual(*hashes)
        self.cluster(["kill: on"], more="schedule:\n  down: 50ms\n  from: 5s\n  to: 9s\n")
        for time, length, line in (fault for seed in range(1, 9) for fault in self.faults(seed)):
            self.assertTrue(5 * SECOND <= time < 9.5 * SECOND and length <= 50, line)

    def test_a_role_without_faults_gets_none(self):
        (self.folder / "test.yaml").write_text(
            "name: test\nsummary: a test\nhost: programs\nmix: none\n"
            "faults:\n  kill: on\n  majority-crash: on\n  pause: on\n"
            "programs:\n  ready: 'true'\n  check: 'true'\n  time: 10s\nroles:\n"
            f"  safe:\n    count: 1\n    faults: off\n    node: {TICKS}\n  db:\n    count: 3\n    node: {TICKS}\n")
        lines = [line for seed in range(1, 9) for _, _, line in self.faults(seed)]
        self.assertTrue(lines)
        self.assertEqual([line for line in lines if re.search(r"\bn1\b", line)], [])

    def interrupted(self, moment, **programs):
        node = f"({FRAGILE.format(moment=moment)}); exec sleep 1000"
        self.cluster(["kill: on"], nodes=1, node=node, time="4s", more="schedule:\n  from: 2800ms\n", **programs)
        return [run["seed"] for run in self.search(48) if run["signature"] == "always: interrupted"]

    def test_a_fault_follows_a_rare_line(self):
        lines = "for word in one two three four five six; do echo compacting $word; done"
        self.assertGreaterEqual(len(self.interrupted(lines)), 3)
        self.assertLessEqual(len(self.interrupted(lines, aim="off")), 1)

    def test_a_fault_after_a_rename_is_replayed_and_minimized(self):
        seed = self.interrupted(": > state.tmp; mv state.tmp state")[0]
        run = self.run_seed("--record", "seed.plan", seed=seed)
        replay = self.tool("octo-sim", "--replay", "seed.plan", "--strict", "--json", status=1)
        self.assertEqual(json.loads(replay.stdout)["hash"], run["hash"])
        plan = self.tool("octo-min", "--scenario", "test.yaml", "--seed", seed, "-q", status=0).stdout
        self.assertEqual(re.findall(r"(?m)^(crash|partition|pause) ", plan), ["crash"])

    def test_a_second_fault_follows_a_restart(self):
        self.cluster(["kill: on"], nodes=1)
        soon = 0
        for run in map(self.faults, range(1, 13)):
            soon += sum(0 < later - (time + down) < 50 for time, down, _ in run for later, _, _ in run)
        self.assertGreaterEqual(soon, 3)

    def test_all_nodes_are_killed_at_once_unless_that_is_off(self):
        def most_at_once(setting):
            self.cluster(["kill: on", f"majority-crash: {setting}"], nodes=9, time="10s")
            runs = [[time for time, _, _ in self.faults(seed)] for seed in range(1, 7)]
            return max(run.count(time) for run in runs for time in run)
        self.assertEqual((most_at_once("on"), most_at_once("off")), (9, 1))

    def test_aim_is_a_switch(self):
        self.cluster(["kill: on"], aim="sometimes")
        self.assertRegex(self.tool("octo-sim", "--scenario", "test.yaml", status=2).stderr, r"test\.yaml.*\d+.*aim")


if __name__ == "__main__":
    unittest.main()
