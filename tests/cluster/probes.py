"""Clients that stay at one node each, to see for how long it does not serve them. Their keys are
common to all, so that a node that answers from the past is found out; what they see is a history."""
import bisect
import itertools
import pathlib
import random
import threading
import time
import typing

from rig import Client, Cluster, Failure, join_all

# The command may have been executed, or may still be (docs/kernel/commands.md). No other error leaves doubt.
IN_DOUBT = ("UNKNOWN", "FORGOTTEN")
PAUSE = 0.01  # the pace of each client
GIVE_UP_SECONDS = 5  # Then it records an unknown outcome and connects again.


class Probes:
    def __init__(self, cluster: Cluster, history: pathlib.Path, seed: int, keys: int = 3) -> None:
        self.cluster = cluster
        self.keys = [f"probe:{seed}:{key}" for key in range(keys)]
        self.stopping = False
        self.clients = itertools.count(1)
        self.values = itertools.count(1)
        # When each node answered, in seconds of the monotonic clock; the first one is the start.
        self.served = {node: [time.monotonic()] for node in cluster.nodes()}
        self.outcomes = {"ok": 0, "failed": 0, "unknown": 0}
        self.lock = threading.Lock()
        self.file = open(history, "w", encoding="ascii")  # closed by stop()
        self.file.write("octo-history 1\n")
        self.threads = [threading.Thread(target=self.run, args=(node, random.Random(f"{seed}:{node}")),
                                         daemon=True) for node in cluster.nodes()]
        for thread in self.threads:
            thread.start()

    def run(self, node: int, rng: random.Random) -> None:
        while not self.stopping:
            try:
                with self.cluster.client(node, GIVE_UP_SECONDS) as client:
                    self.ask(node, client, rng)
            except OSError:
                time.sleep(PAUSE)

    def ask(self, node: int, client: Client, rng: random.Random) -> None:
        """Until the connection or an operation's outcome is lost: then the history's client is, too."""
        number = next(self.clients)
        seen = "0"
        while not self.stopping:
            kind = rng.choice(("get", "get", "get", "set", "set", "cas", "del"))
            key, value = rng.choice(self.keys), str(next(self.values))
            words, text = {"get": (("GET", key), f"get {key}"),
                           "set": (("SET", key, value), f"set {key} {value}"),
                           "cas": (("SET", key, value, "IFEQ", seen), f"cas {key} {seen} {value}"),
                           "del": (("DEL", key), f"del {key}")}[kind]
            invoked = time.monotonic_ns()
            try:
                answer = client(*words)
            except OSError:
                self.record("unknown", f"{number} {invoked} - {text} = ?")
                raise
            except Failure as error:
                if str(error).startswith(IN_DOUBT):
                    self.record("unknown", f"{number} {invoked} - {text} = ?")
                    return
                self.record("failed", f"{number} {invoked} {time.monotonic_ns()} {text} = failed")
                time.sleep(PAUSE)
                continue
            returned = time.monotonic_ns()
            self.served[node].append(returned / 1e9)
            self.record("ok", f"{number} {invoked} {returned} {text} = {shown(kind, answer)}")
            if kind == "get" and answer is not None:
                seen = answer.decode()
            time.sleep(PAUSE)

    def record(self, outcome: str, line: str) -> None:
        with self.lock:
            self.outcomes[outcome] += 1
            self.file.write(line + "\n")

    def longest(self, node: int, begin: float, end: float) -> float:
        """The longest time between two answers of a node, within that from begin to end."""
        served = self.served[node]
        first = max(0, bisect.bisect_right(served, begin) - 1)
        times = [*served[first:bisect.bisect_left(served, end)], end]
        return max(after - before for before, after in zip(times, times[1:]))

    def first_after(self, node: int, moment: float) -> float:
        """When a node answered for the first time since; 0: it has not."""
        served = self.served[node]
        at = bisect.bisect_right(served, moment)
        return served[at] if at < len(served) else 0.0

    def stop(self) -> None:
        self.stopping = True
        join_all(self.threads)
        self.file.close()


def shown(kind: str, answer: typing.Any) -> str:
    if kind == "get":
        return "-" if answer is None else answer.decode()
    if kind == "cas":
        return "no" if answer is None else "ok"
    return "ok" if kind == "set" else str(answer)
