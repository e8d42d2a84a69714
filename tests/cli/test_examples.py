#!/usr/bin/env python3
"""The examples do what their first comment says.

usage: test_examples.py LOG BANK COUNTER-NODE NODE
"""
import functools
import unittest

from harness import FolderCase, execute, free_ports, take_paths

LOG, BANK, COUNTER, NODE = take_paths(4)


class Folder(FolderCase):
    def run_with(self, typed, *words, **options):
        done = execute(*words, input=typed, cwd=self.home, **options)
        return done.returncode, done.stdout, done.stderr


class Log(Folder):
    def test_notes_outlive_a_kill(self):
        program = self.spawn(LOG)
        for number in range(1, 6):
            self.assertEqual(program.ask(f"note {number}"), str(number))
        self.assertIn(f"in use by process {program.pid}", self.run_with("", LOG)[2])
        program.end()
        self.assertEqual(self.run_with("six\n", LOG),
                         (0, "".join(f"{n}: note {n}\n" for n in range(1, 6)) + "6\n", ""))
        self.assertEqual(self.run_with("", LOG, 4), (0, "5: note 5\n6: six\n", ""))
        self.assertEqual(self.run_with("", LOG)[1], "5: note 5\n6: six\n")


class Bank(Folder):
    """docs/kernel/tutorial.md"""

    BUGS = {1: "money was made or lost", 2: "an account is below zero", 3: "the machine answers otherwise than its model"}

    def test_holds(self):
        done = self.run_with("", BANK, "--seeds", "1..30", "--ops", "300", "-q")
        self.assertEqual(done, (0, "", ""))

    def test_each_bug_is_found_and_made_short(self):
        for bug, why in self.BUGS.items():
            with self.subTest(bug=bug):
                buggy = functools.partial(self.run_with, "", BANK, variables={"BANK_BUG": str(bug)})
                code, out, _ = buggy("--seed", 1)
                self.assertEqual(code, 1)
                self.assertIn(f"  why       {why}", out)
                code, out, err = buggy("min", "--seed", 1, "-o", "small.plan")
                self.assertEqual(code, 0, err)
                self.assertLess(len((out + err).splitlines()), 60, "a page")
                code, out, _ = buggy("--replay", "small.plan")
                self.assertEqual(code, 1)
                self.assertIn(why, out)
                self.assertEqual(self.run_with("", BANK, "--replay", "small.plan", "-q")[0], 0, "it is mended")

    def test_no_money_is_lost_when_a_node_is_killed(self):
        port = free_ports(3)[0]
        nodes = [self.spawn(BANK, n, port) for n in (1, 2, 3)]
        self.assertEqual(nodes[0].ask(""), "800")
        receipts = [nodes[n % 3].ask(f"{n % 8} {(n + 1) % 8} 1") for n in range(60)]
        self.assertEqual(receipts, [str(n) for n in range(1, 61)])
        for n in range(10):  # on their way when it dies
            nodes[0].stdin.write(f"{n % 8} 3 5\n")
        nodes[0].stdin.flush()
        nodes[0].kill()
        self.assertGreaterEqual(int(nodes[1].ask("4 5 10")), 61)
        self.assertEqual([node.ask("") for node in nodes[1:]], ["800", "800"])
        nodes[0].wait()  # the signal is sent at once; the directory is held until the process is gone
        back = self.spawn(BANK, 1, port)
        self.assertEqual(back.ask(""), "800")

    def test_it_recovers_from_the_loss_of_its_quorum(self):
        port = free_ports(3)[0]
        nodes = [self.spawn(BANK, n, port) for n in (1, 2)]  # Without node 3, each has every payment.
        self.assertEqual(nodes[0].ask("0 1 30"), "1")
        for node in nodes:
            node.kill()
            node.wait()
        self.assertIn("has a cluster already", self.run_with("", BANK, "recover", "bank-data/1")[2])
        (self.home / "bank-data").rename(self.home / "lost")
        self.assertIn("a majority: start them", self.run_with("", BANK, "recover", "lost/1", "lost/2")[2])
        (self.home / "lost/2/machine").write_text("shop\n")
        self.assertIn('of the machine "shop", not of "bank"', self.run_with("", BANK, "recover", "lost/2")[2])
        self.assertEqual(self.run_with("", BANK, "recover", "lost/1"), (0, "bank-data has the state of lost/1\n", ""))
        nodes = [self.spawn(BANK, n, port) for n in (1, 2, 3)]
        self.assertEqual([nodes[2].ask("1"), nodes[1].ask("1 2 5"), nodes[0].ask("")], ["130", "2", "800"])

    def test_its_model_follows_simulated_restores(self):
        def restores(seed):
            code, out, _ = self.run_with("", BANK, "--seed", seed, "--ops", 300, "--host", "server", "--trace", "trace")
            self.assertEqual(code, 0, out)
            return " state=" in (self.home / "trace").read_text().partition("has restored entry")[2]
        self.assertTrue(any(map(restores, range(1, 200))))


class Counter(Folder):
    def test_three_nodes_count_together(self):
        port = free_ports(3)[0]
        nodes = [self.spawn(COUNTER, n, port) for n in (1, 2, 3)]
        for node, line, answer in ((0, "1 3 50", "50"), (1, "2 3 20", "30"), (2, "2 3 31", "refused: 30"), (0, "3 3 0", "30")):
            self.assertEqual(nodes[node].ask(line), answer)


class Node(Folder):
    def test_its_machine_holds_under_the_simulator(self):
        self.assertEqual(self.run_with("", NODE, "--seeds", "1..20", "--ops", "300", "-q"), (0, "", ""))


if __name__ == "__main__":
    unittest.main()
