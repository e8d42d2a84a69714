"""Programs that are nodes and answer each line of their standard input, for tests of upgrades."""
import json
import signal
import threading

from harness import FolderCase, execute, free_ports, join_all, wait_for
from octo_cluster import log_ends


class Nodes(FolderCase):
    """Subclasses set `octoctl`, and `data`, the folder in which the programs keep their directories."""

    octoctl = data = None

    def setUp(self):
        self.port = free_ports(3)[0]
        self.nodes = {}

    def launch(self, node, *words):
        self.nodes[node] = self.spawn(*words, stderr=self.home / f"{node}.log")

    def stop(self, node, kill=False):
        self.nodes.pop(node).end(signal.SIGKILL if kill else 0)

    def log(self, node):
        return (self.home / f"{node}.log").read_text()

    def ask(self, node, line):
        return self.nodes[node].ask(line)

    def place(self, node):
        return f"{self.data}/{node}"

    def control(self, *words):
        return execute(self.octoctl, *words, cwd=self.home)

    def status(self, node):
        done = self.control("status", "--json", self.place(node))
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def wait(self, condition, what):
        return wait_for(condition, what, logs=lambda: log_ends(self.home))

    def succeeds(self, *words):
        """Repeats a command, because the leader may change on a loaded host."""
        return self.wait(lambda: (done := self.control(*words)).returncode == 0 and done.stdout, str(words))

    def in_force(self, version):
        self.wait(lambda: all(self.status(node).get("machine_version") == version for node in self.nodes),
                  f"version {version} is in force")

    def digests_agree(self):
        """Waits until all nodes have compared the digests of their current state. None has ever differed."""
        applied = max(self.status(node)["applied"] for node in self.nodes)

        def compared():
            statuses = [self.status(node) for node in self.nodes]
            indexes = {status.get("digest_index", 0) for status in statuses}
            return len(indexes) == 1 and min(indexes) >= applied and statuses

        statuses = self.wait(compared, "a comparison of digests")
        self.assertEqual(len({status["digest"] for status in statuses}), 1)
        self.assertEqual([status["digest_mismatches"] for status in statuses], [0] * len(statuses))


class BankRollout(Nodes):
    """The last chapter of docs/kernel/tutorial.md. Subclasses set `bank` and `bank2`."""

    data = "bank-data"
    bank = bank2 = None

    def roll_out(self):
        """Upgrades three nodes while all that run make payments."""
        locks = {node: threading.Lock() for node in (1, 2, 3)}
        answers = []
        done = threading.Event()

        def pay(node):
            while not done.is_set():
                with locks[node]:
                    answers.append(self.ask(node, f"{len(answers) % 8} {(len(answers) + node) % 8} 1"))
                done.wait(0.005)  # the pace of the load

        def served():
            wanted = len(answers) + 30
            self.wait(lambda: len(answers) >= wanted, "payments")

        def restart(node, program):
            with locks[node]:
                self.stop(node)
                self.launch(node, program, node, self.port)
                self.wait(lambda: self.ask(node, "") == "800", f"node {node} serves")
            served()

        for node in locks:
            self.launch(node, self.bank, node, self.port)
        self.wait(lambda: all(self.ask(node, "") == "800" for node in locks), "a leader")
        clients = [threading.Thread(target=pay, args=(node,)) for node in locks]
        for client in clients:
            client.start()
        try:
            served()
            self.succeeds("snapshot", self.place(1))
            restart(1, self.bank2)
            self.succeeds("snapshot", self.place(1))
            restart(1, self.bank)  # Version 1 reads what version 2 has written.
            restart(1, self.bank2)
            restart(2, self.bank2)
            with locks[1]:
                self.assertEqual(self.ask(1, "freeze 7"), "0")
            self.assertEqual(self.status(1)["machine_version"], 1)
            restart(3, self.bank2)
            self.in_force(2)
            served()
        finally:
            done.set()
            join_all(clients)
        receipts = sorted(int(answer) for answer in answers if answer != "0")
        self.assertEqual(receipts, list(range(1, len(receipts) + 1)), "each payment took effect once")
        self.assertEqual([self.ask(1, "freeze 7"), self.ask(2, "7 0 0"), self.ask(3, "")], ["1", "0", "800"])
        self.assertEqual([self.ask(3, "thaw 7"), self.ask(2, "7 0 0")], ["1", str(len(receipts) + 1)])
        self.digests_agree()
