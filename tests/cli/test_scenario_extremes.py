#!/usr/bin/env python3
"""Scenarios with keys at the ends of their ranges: no limit of the simulator becomes a verdict.

usage: test_scenario_extremes.py PATH-TO-octo-sim [unittest arguments]
"""
import pathlib
import tempfile
import unittest

from harness import execute, take_paths

PROGRAM, = take_paths(1)


class Extremes(unittest.TestCase):
    def holds(self, nodes, seeds, operations=200, flags=(), **sections):
        text = f"name: mine\nsummary: A test\nnodes: {nodes}\noperations: {operations}\nmix: none\n"
        for section, lines in sections.items():
            text += f"{section}:\n" + "".join(f"  {line}\n" for line in lines)
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder) / "mine.yaml"
            path.write_text(text)
            done = execute(PROGRAM, "--scenario", path, "--seeds", seeds, "-q", *flags)
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))

    def test_the_smallest_log_keeps_the_most_entries(self):
        self.holds(3, "1..3", storage=["segment-bytes: 2KiB", "keep-entries: 64"])

    def test_shipments_end_beside_a_node_that_stays_out(self):
        self.holds(3, "1..6", faults=["disk-wipe: on", "kill: on"], workload=["shipments: 200"])

    def test_the_lead_stays_where_it_is_in_a_lull(self):
        self.holds(5, "1..4", schedule=["lull: 10%"], consensus=["transfer-each: 10ms", "campaign-each: 10ms"])

    def test_many_clients_do_not_outwait_a_small_window(self):
        """The seed draws a window of three entries, and clients that give up after 1.5 s."""
        self.holds(5, "77000000001974..77000000001974", 1500, clients=["count: 64", "timeout: 15ms", "duration: 2s"],
                   network=["latency: 30ms"])

    def test_a_client_gives_up_before_any_answer_can_come(self):
        self.holds(5, "1..4", 1500, ["--host", "kernel"], network=["latency: 30ms"],
                   clients=["count: 1", "timeout: 15ms", "give-up: 100ms", "duration: 20s"])

    def test_faults_begin_after_an_hour(self):
        self.holds(5, "1..1", faults=["kill: on"], schedule=["from: 3600s", "window: 60s"],
                   consensus=["heartbeat: 10ms"])

    def test_a_boot_reads_past_hundreds_of_unreadable_sectors(self):
        self.holds(1, "1..4", faults=["disk-unreadable: on", "kill: on"],
                   schedule=["window: 200ms", "damage-rate: 100%"], clients=["duration: 300s"])

    def test_a_slow_disk_stalls_far_into_the_quiet_tail(self):
        self.holds(1, "11..13", faults=["disk-stall: 20%", "disk-slow: on"], disk=["stall: 60s"],
                   schedule=["damage: 60s", "damage-rate: 100%"])

    def test_clients_ask_the_next_node_before_any_can_answer(self):
        self.holds(2, "1..12", faults=["kill: on"], schedule=["down: 5s"], network=["latency: 7ms", "jitter: 0ms"],
                   clients=["timeout: 10ms", "duration: 10s"])


if __name__ == "__main__":
    unittest.main()
