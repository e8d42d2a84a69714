#!/usr/bin/env python3
"""Puts three real nodes of octod on loopback through one fault after the other, under load, and judges
what their clients saw: every history must be linearizable, every outage within its bound (bounds.py).

The faults are drawn from the seed that is printed; what real processes make of them differs a little
each time. After a failure the directory stays, with the nodes' data, their logs and the histories.
"""
import argparse
import collections
import contextlib
import dataclasses
import datetime
import json
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import typing

import bounds
from busy import Waits, waited, waits
from faults import FAULTS, Steps
from judge import judge, same_everywhere
from probes import GIVE_UP_SECONDS, Probes
from rig import Failure, Process, Programs, Rig
from schedule import Episode, episodes, spared

ROUND_SECONDS = 60.0  # of load, then its history is judged
# Each fault leaves outcomes unknown, of all that is on its way; many at one key take for ever to judge.
CLIENTS = 24  # of octo-load
LOADS = (("--rate", "600", "--value-bytes", "40", "--keys", "40"),
         ("--rate", "60", "--value-bytes", "50000", "--keys", "40"),
         ("--rate", "2000", "--value-bytes", "40", "--keys", "2000", "--pipeline", "16"))


@dataclasses.dataclass
class Sums:
    faults: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    operations: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    outages: dict[str, float] = dataclasses.field(default_factory=dict)  # of nodes without a fault
    recoveries: dict[str, float] = dataclasses.field(default_factory=dict)  # until all serve again
    struck: int = 0  # disk operations that failed, were cut or held up
    histories: int = 0
    failures: list[str] = dataclasses.field(default_factory=list)
    last: list[str] = dataclasses.field(default_factory=list)  # the faults of the last episode

    def print(self, out: typing.TextIO) -> None:
        print(f"\n{'fault':<40}{'times':>6}{'outage':>9}{'recovery':>10}", file=out)
        for kind in sorted(self.faults):
            print(f"{kind:<40}{self.faults[kind]:>6}{self.outages.get(kind, 0):>7.2f} s"
                  f"{self.recoveries.get(kind, 0):>8.2f} s", file=out)
        print("outage: longest time without an answer from a node without a fault, at most "
              f"{bounds.SERVED} s;\nrecovery: longest time after a fault until every node answers, at "
              f"most {bounds.RECOVERED} s;\nand as long as there was no processor for them", file=out)
        told = ", ".join(f"{count} {outcome}" for outcome, count in self.operations.items())
        print(f"operations: {told}; histories judged: {self.histories}; disk operations that failed, were "
              f"cut or held up: {self.struck}", file=out)


class Failed(Exception):
    """There is no use in going on."""


class Round:
    """A cluster under load for some time."""

    def __init__(self, rig: Rig, sums: Sums) -> None:
        self.rig, self.sums = rig, sums
        self.began = time.monotonic()

    def note(self, line: str) -> None:
        """Beside the nodes' logs, so that what they say can be told from the faults."""
        with open(self.rig.cluster.path / "faults.log", "a", encoding="ascii") as log:
            log.write(f"{datetime.datetime.utcnow().isoformat(timespec='milliseconds')}Z {line}\n")

    def run(self, number: int, seconds: float, plan: typing.Iterator[Episode], seed: int) -> None:
        path = self.rig.cluster.path
        end = time.monotonic() + seconds
        self.rig.cluster.leader()
        load = self.load(path / f"load{number}.history", seconds, seed + number)
        probes = Probes(self.rig.cluster, path / f"probes{number}.history", seed + number)
        try:
            self.rig.cluster.wait(self.loaded, "octo-load's clients at every node")
            while time.monotonic() < end - 3:
                self.episode(next(plan), probes, end)
        finally:
            probes.stop()
            answer, errors = load.communicate()
        if load.returncode != 0:
            raise Failed(f"octo-load ended with {load.returncode}: {errors}")
        for outcome in ("ok", "failed", "unknown"):
            self.sums.operations[outcome] += json.loads(answer)[outcome] + probes.outcomes[outcome]
        for history in (path / f"load{number}.history", path / f"probes{number}.history"):
            self.sums.histories += 1
            why = judge(self.rig.programs, history)
            if why:
                raise Failed(f"{history} is not linearizable:\n{why}")
            history.unlink()
        why = same_everywhere(self.rig.cluster)
        if why:
            raise Failed(why)

    def loaded(self) -> bool:
        """octo-load does not begin where no node answers."""
        nodes = self.rig.nodes
        return all(self.rig.cluster.status(node)["clients"]["connections"] > CLIENTS // len(nodes)
                   for node in nodes)

    def load(self, history: pathlib.Path, seconds: float, seed: int) -> Process:
        return self.rig.programs.load(
            self.rig.client_ports.values(), "--clients", CLIENTS, *random.Random(seed).choice(LOADS), "--mix",
            "get=50,set=35,cas=8,append=4,del=3", "--timeout", f"{GIVE_UP_SECONDS}s", "--time",
            f"{int(seconds * 1000)}ms", "--seed", seed, "--history", history)

    def episode(self, episode: Episode, probes: Probes, end: float) -> None:
        nodes = self.rig.nodes
        leader = self.rig.cluster.leader(bounds.RECOVERED)
        self.sums.last = [strike.fault.kind for strike in episode.strikes]
        self.sums.faults[episode.kind] += 1
        waits_before = self.waits()
        injected = {node: machine.get("struck") for node, machine in self.rig.machines.items()}
        begin = time.monotonic()
        struck = []
        with contextlib.ExitStack() as stack:
            running: list[Steps] = []
            due: list[float] = []
            for strike in episode.strikes:
                node, steps = strike.begin(self.rig, leader)
                stack.callback(steps.close)
                running.append(steps)
                due.append(begin)
                struck.append((strike.fault, node))
            words = ", ".join(f"{fault.kind} {node}" for fault, node in struck)
            self.note(f"{words} for {episode.seconds:.1f} s, leader {leader}")
            over = min(begin + episode.seconds, end)
            while time.monotonic() < over:
                for number, steps in enumerate(running):
                    if due[number] <= time.monotonic():
                        due[number] = time.monotonic() + next(steps)
                time.sleep(max(0, min(over, *due) - time.monotonic()))  # the length of the faults
            # A full disk refuses nothing while the log has preallocated space.
            unwritable = {node for node, machine in self.rig.machines.items()
                          if (machine.get("fail_one_in") == 1 or machine.get("full"))
                          and machine.get("struck") > injected[node]}
        healed = time.monotonic()
        self.note("healed")
        recovery = self.recover(probes, healed)
        busy = waited(waits_before, self.waits())
        outage = max((probes.longest(node, begin, healed + recovery) for node in spared(struck, nodes, unwritable)),
                     default=0.0)
        print(f"{begin - self.began:7.1f} s  {words:<40} for {healed - begin:4.1f} s, leader {leader}: "
              f"outage {outage:.2f} s, recovery {recovery:.2f} s, no processor for {busy:.2f} s",
              file=sys.stderr, flush=True)
        self.sums.struck = sum(machine.get("struck") for machine in self.rig.machines.values())
        for longest, name, seconds, bound in (
                (self.sums.outages, "an outage", outage, bounds.SERVED),
                (self.sums.recoveries, "a recovery", recovery, bounds.RECOVERED)):
            longest[episode.kind] = max(longest.get(episode.kind, 0), seconds)
            if seconds > bound + busy:
                raise Failed(f"{name} of {seconds:.2f} s; {bound} s are allowed, and {busy:.2f} s for which "
                             "there was no processor")

    def waits(self) -> Waits:
        return waits(process.pid for process in self.rig.cluster.processes.values())

    def recover(self, probes: Probes, healed: float) -> float:
        """Seconds until every node has answered."""
        def served() -> bool:
            for node, process in self.rig.cluster.processes.items():
                if process.poll() is not None:
                    raise Failed(f"node {node} ended by itself, with {process.returncode}:\n"
                                 f"{self.rig.cluster.log(node)[-3000:]}")
            return all(probes.first_after(node, healed) for node in self.rig.nodes)
        self.rig.cluster.wait(served, "all nodes serve after the last fault")
        return max(probes.first_after(node, healed) for node in self.rig.nodes) - healed


def run(programs: Programs, path: pathlib.Path, arguments: argparse.Namespace, sums: Sums) -> None:
    plan = episodes(arguments.seed, arguments.only or list(FAULTS), arguments.pairs)
    end = time.monotonic() + arguments.seconds
    quic = arguments.transport == "quic"
    settings = bounds.SETTINGS + ("transport: quic\nallow-old-ngtcp2: on\n" if quic else "")
    with Rig(programs, path, settings, udp=quic) as rig:
        rig.cluster.start()
        rounds = Round(rig, sums)
        number = 0
        while number == 0 or time.monotonic() < end - 10:
            rounds.run(number, max(10.0, min(ROUND_SECONDS, end - time.monotonic())), plan, arguments.seed)
            number += 1
            if quic:  # Otherwise the fallback to TCP could pass this test.
                rig.cluster.wait(lambda: all(rig.cluster.status(node)["transport"]["quic_peers"] == 2
                                             for node in rig.nodes), "QUIC between all nodes")
        for node in rig.nodes:  # which is when a sanitizer tells of leaks
            status = rig.cluster.end(node, signal.SIGTERM)
            if status != 0:
                raise Failed(f"node {node} stopped with {status}:\n{rig.cluster.log(node)[-3000:]}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("--seconds", type=float, default=50, help="how long (default 50)")
    parser.add_argument("--seed", type=int, default=random.getrandbits(32), help="draws the faults")
    parser.add_argument("--only", choices=FAULTS, action="append", help="this fault; may be repeated")
    parser.add_argument("--pairs", type=float, default=0.0,
                        help="so many of the faults have a second one beside them (0 to 1)")
    parser.add_argument("--transport", choices=("tcp", "quic"), default="tcp", help="between the nodes")
    parser.add_argument("--json", action="store_true", help="the sums as one object")
    arguments = parser.parse_args()
    directory = pathlib.Path(tempfile.mkdtemp(prefix="octo-cluster-"))
    sums = Sums()
    print(f"seed {arguments.seed}, directory {directory}", file=sys.stderr)
    try:
        run(Programs(arguments.build.resolve()), directory, arguments, sums)
    except (Failed, AssertionError, Failure, OSError, subprocess.SubprocessError) as error:
        sums.failures.append(str(error) or type(error).__name__)
    if arguments.json:
        print(json.dumps(vars(sums)))
    else:
        sums.print(sys.stdout)
    if not sums.failures:
        shutil.rmtree(directory)
        return 0
    for failure in sums.failures:
        print(f"FAILED: {failure}", file=sys.stderr)
    print(f"kept: {directory}\nagain: {' '.join(sys.argv)} --seed {arguments.seed}", file=sys.stderr)
    for kind in sums.last:
        print(f"{kind} in the simulator: octo-sim --scenario {FAULTS[kind].scenario} --nodes 3 --seeds "
              "1..1000", file=sys.stderr)
    return 1


if __name__ == "__main__":
    sys.exit(main())
