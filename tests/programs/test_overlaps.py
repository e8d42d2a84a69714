#!/usr/bin/env python3
"""Seeds of a cluster that stop no node, their outages, and crashes of an idle cluster (docs/programs/faults.md).

The place of a seed in its group selects its strategy. What it then draws is searched for, never assumed.

usage: test_overlaps.py BUILD
"""
import json
import re
import shutil
import unittest

from scenario import BUILD, Case

OVERLAPPING, LONG, EPISODES = (2, 4, 7, 11), 14, (1, 3, 5, 6, 8, 10, 12, 13)  # places in a group, with varied conditions
STOPS = r"(?m)^(?:crash|crash-at-io|damage .*disk-full|io-fault|file-fault|release|action .*name=\"(?:join|leave)|clock) ?"
UNITS = {"ns": 1e-6, "us": 1e-3, "ms": 1, "s": 1000}  # Times are in milliseconds.
ACTIONS = "actions:\n  join:\n    run: 'true'\n    before: start\n  leave:\n    run: 'true'\n    after: stop\n"


def milliseconds(key, line):
    number, unit = re.search(rf"\b{key}=([\d.]+)(\w+)", line).groups()
    return float(number) * UNITS[unit]


class Overlaps(Case):
    def cluster(self, more="", nodes=3, **programs):
        """Each node keeps a set of its own, so only the faults are of interest."""
        shutil.copy(BUILD / "tests/workloads", self.folder)
        self.scenario(nodes, f"edition: 2\noracles:\n  consistency: off\n  liveness: off\n{more}", "swarm", **{
            "node": "exec $OCTO_FILES/workloads serve set", "invoke": "exec $OCTO_FILES/workloads invoke", "workload": "set",
            "client-nodes": "any", "load": "20/s", "time": "10s", "timeout": "1s", "recovery": "1s",
            "survives": "clock-step", "long-outage": "off", **programs})

    def plan(self, seed, *words):
        self.latest = self.run_seed("--record", "seed.plan", *words, seed=seed)
        return (self.folder / "seed.plan").read_text()

    def outages(self, seed):
        """Returns the pauses and partitions that hit one node, as (start, end, node)."""
        found = []
        for line in re.findall(r"(?m)^(?:pause|partition) (?!.*aim=).*", self.plan(seed)):
            sides = re.split("[/>]", re.search(r"(?:by|cut)=(\S+)", line)[1])
            start = milliseconds("time", line)
            found.append((start, start + milliseconds("for", line), min(sides, key=len)))
        return found

    def most_away(self, seed):
        outages = self.outages(seed)
        return max((sum(start <= time < end for start, end, _ in outages) for time, _, _ in outages), default=0)

    def seeds(self, places, groups):
        return [16 * group + place for group in range(groups) for place in places]

    def find(self, shows, places):
        return next(filter(shows, self.seeds(places, 20)), None) or self.fail(f"20 groups do not show it in {places}")

    def test_five_seeds_of_a_group_stop_no_node(self):
        self.cluster(ACTIONS, nodes=4, spares=1)
        for seed in self.seeds([*OVERLAPPING, LONG], 2):
            plan = self.plan(seed)
            self.assertNotRegex(plan, STOPS, f"seed {seed}")
            self.assertRegex(plan, r"(?m)^(pause|partition) ", f"seed {seed}")
        for wanted in "^crash ", 'name="join"', "^clock ":
            self.find(lambda seed: re.search(f"(?m){wanted}", self.plan(seed)), EPISODES)

    def test_what_the_scenario_demands_still_occurs(self):
        for more, wanted in (("faults:\n  kill: on\n", "fault=kill"), ("require:\n  kill: 1\n", "fault=kill"),
                             (ACTIONS + "faults:\n  join: on\n", 'name="join"')):
            with self.subTest(more):
                self.cluster(more, nodes=4, spares=1)
                self.find(lambda seed: wanted in self.plan(seed), OVERLAPPING[:1])
        self.cluster("steps:\n  - at 3s restart n2\n", **{"last-restart": "off"})
        self.plan(OVERLAPPING[0])
        self.assertEqual(self.latest["faults"]["kill"], 1)

    def test_every_fourth_seed_has_a_last_restart(self):
        self.cluster(time="3s", **{"last-restart": "on"})

        def restarts(seed):
            return "what=last-restart" in self.plan(seed)
        self.assertTrue(all(map(restarts, (2, 6, 21, 44, 63))))
        self.find(lambda seed: not restarts(seed), OVERLAPPING)

    def test_at_most_one_more_than_a_minority_is_away(self):
        for nodes, most in (3, 2), (5, 3):
            with self.subTest(nodes):
                self.cluster(nodes=nodes)
                seed = self.find(lambda seed: self.most_away(seed) >= most, OVERLAPPING)
                self.assertEqual(max(map(self.most_away, [seed, *OVERLAPPING])), most)

    def test_a_majority_stays_if_availability_is_claimed(self):
        """Without episodes, the places are those of the series and the relay."""
        self.cluster(nodes=5, availability="5s")
        seed = self.find(lambda seed: self.most_away(seed) >= 2, (5, 10))
        self.assertEqual(max(map(self.most_away, [seed, *self.seeds((5, 10), 3)])), 2)

    def test_an_outage_waits_for_a_write(self):
        """Writes fail from the fifth second on. Only a seed with other faults of the network then goes on."""
        late = '[ $(($(date +%s) % 3600)) -ge 5 ] && echo \'{"type": "fail"}\' || echo \'{"type": "ok"}\''
        self.cluster(invoke=f"while read op; do {late}; done", functions="add", time="20s", load="10/s")
        runs = [self.outages(seed) for seed in self.seeds(OVERLAPPING, 2)]
        self.assertTrue(all(runs))
        self.assertTrue(any(run[-1][0] < 9000 for run in runs), runs)  # One that is due by then still comes.
        for run in runs:
            starts = [start for start, _, _ in run if start > 9000]
            self.assertTrue(all(later - start >= 3000 for start, later in zip(starts, starts[1:])), run)

    def test_a_node_that_is_away_finds_its_connections_broken(self):
        shutil.copy(BUILD / "tests/replicas", self.folder)
        self.cluster(node="exec $OCTO_FILES/replicas serve", invoke="exec $OCTO_FILES/replicas invoke")

        def shows(seed):
            outages = self.outages(seed)
            resets = re.findall(r"(?m)^network by=(n.) to=n. (.*how=connection-reset.*)", (self.folder / "seed.plan").read_text())
            return any(start < milliseconds("time", rest) < end and node == hit for start, end, node in outages for hit, rest in resets)
        self.find(shows, OVERLAPPING)
        replay = self.tool("octo-sim", "--replay", "seed.plan", "--strict", "--json")
        self.assertEqual(json.loads(replay.stdout)["hash"], self.latest["hash"])

    def test_some_crashes_follow_a_pause_of_the_load(self):
        """Before the first fault, nothing else could keep the clients from their work."""
        self.cluster(load="100/s")

        def shows(seed):
            plan = self.plan(seed)
            first = re.search(r"(?m)^(crash|pause|partition|network|damage) .*", plan)
            if not first or first[1] != "crash":
                return False
            time = milliseconds("time", first[0])
            starts = [milliseconds("time", line) for line in re.findall(r"(?m)^op .*", plan)]
            before = [start for start in starts if start < time]
            return time - max(before) > max(450, *(later - start for start, later in zip(before, before[1:])))
        self.find(shows, EPISODES)

    def test_syncs_of_several_milliseconds_are_common(self):
        timed = "sleep 3; : >file; a=$(date +%s%N); sync file; echo took $((($(date +%s%N) - a) / 100000)); exec sleep 99"
        self.cluster("faults:\n  disk-slow: off\n", time="4s", node=f"({timed}) & exec $OCTO_FILES/workloads serve set")
        slow = 0
        for seed in self.seeds(OVERLAPPING, 6):
            shutil.rmtree(self.folder / "kept", ignore_errors=True)
            self.plan(seed, "--keep", "kept")
            tenths = [int(took) for log in self.folder.glob("kept/n?.log") for took in re.findall(r"took (\d+)", log.read_text())]
            slow += 50 <= min(tenths) <= 130
        self.assertGreaterEqual(slow, 4)


if __name__ == "__main__":
    unittest.main()
