#!/usr/bin/env python3
"""A rolling upgrade from the first release, of processes on real directories, while clients go on.

usage: test_processes.py UPGRADE-NODE OLD.so NEW.so

Each client counts: the answer to its n-th command has to be n, or one was lost or applied twice.
"""
import contextlib
import pathlib
import socket
import sys
import threading
import time
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent.parent / folder) for folder in ("cli", "cluster")]
from bounds import SERVED
from harness import FolderCase, Process, free_ports, take_paths, wait_for

PROGRAM, OLD, NEW = take_paths(3)
NODES = (1, 2, 3)
RESEND_SECONDS = 0.1
FAR = 600  # commands after which a node needs a snapshot


def ask(end, port, text):
    end.sendto(text.encode(), ("127.0.0.1", port))
    try:
        return [int(word) for word in end.recv(256).split()]
    except TimeoutError:
        return None


def open_end():
    end = socket.socket(type=socket.SOCK_DGRAM)
    end.bind(("127.0.0.1", 0))
    end.settimeout(RESEND_SECONDS)
    return end


class Client(threading.Thread):
    def __init__(self, number, ports):
        super().__init__()
        self.number, self.ports = number, ports
        self.done, self.slowest, self.wrong, self.stop = 0, 0.0, [], False
        self.turn = threading.Lock()  # Whoever holds it stops the client before its next command.

    def run(self):
        node, began = 0, time.monotonic()
        with open_end() as end:
            while not self.stop:
                sequence, ok, count = ask(end, self.ports[node], f"do {self.number} {self.done + 1}") or (0, 0, 0)
                if ok and count != sequence:
                    self.wrong.append((sequence, count))
                if ok and sequence == self.done + 1:
                    self.done, self.slowest = sequence, max(self.slowest, time.monotonic() - began)
                    with self.turn:
                        began = time.monotonic()
                elif not ok:
                    node = (node + 1) % len(NODES)
                    time.sleep(0.005)  # as a client backs off


class Upgrade(FolderCase):
    def start(self, node, release, how):
        place = self.home / f"n{node}"
        place.mkdir(exist_ok=True)
        self.processes[node] = self.enterContext(Process(PROGRAM, release, how, node, *self.ports, cwd=place))

    def look(self, node):
        with open_end() as end:
            return dict(zip(("leads", "applied", "base", "digest"), ask(end, self.ports[node - 1], "look") or (0,) * 4))

    def served(self, count):
        wanted = sum(client.done for client in self.clients) + count
        wait_for(lambda: sum(client.done for client in self.clients) >= wanted, "clients are answered")

    def agree(self):
        """Pauses the clients until all nodes have the same state, and returns its index."""
        def agreed():
            states = {(state["applied"], state["digest"]) for state in map(self.look, NODES)}
            return len(states) == 1 and states.pop()[0]

        with contextlib.ExitStack() as paused:
            for client in self.clients:
                paused.enter_context(client.turn)
            return wait_for(agreed, "all nodes have the same state")

    def restart(self, node, release, away):
        before = self.agree()
        self.assertIsNone(self.processes[node].poll())
        self.processes[node].end()
        self.served(away)
        if away == FAR:
            wait_for(lambda: all(self.look(other)["base"] > before + FAR // 2 for other in NODES if other != node),
                     f"no log has the entries that node {node} lacks")
        self.start(node, release, "start")
        applied = max(self.look(other)["applied"] for other in NODES)
        wait_for(lambda: self.look(node)["applied"] > applied, f"node {node} has caught up")

    def end_clients(self):
        for client in self.clients:
            client.stop = True
            client.join()

    def test_one_node_after_the_other(self):
        self.ports, self.processes = free_ports(3), {}
        for node in NODES:
            self.start(node, OLD, "format")
        self.clients = [Client(number, self.ports) for number in (1, 2, 3, 4)]
        for client in self.clients:
            client.start()
        self.addCleanup(self.end_clients)
        self.served(200)
        self.restart(1, NEW, FAR)  # the first release sends today's a snapshot
        self.restart(2, NEW, 50)
        self.restart(3, OLD, FAR)  # and today's sends it one
        self.restart(3, NEW, 50)
        self.served(200)
        self.end_clients()
        self.assertGreater(self.agree(), 2 * FAR)
        slowest = max(client.slowest for client in self.clients)
        print(f"{sum(client.done for client in self.clients)} commands, the slowest took {slowest * 1000:.0f} ms",
              file=sys.stderr)
        self.assertEqual([client.wrong for client in self.clients], [[]] * 4)
        self.assertLess(slowest, SERVED)


if __name__ == "__main__":
    unittest.main()
