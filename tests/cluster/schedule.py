"""Which faults strike when: drawn from a seed, before anything happens, so that it can be repeated."""
import dataclasses
import random
import typing

from faults import FAULTS, Fault, Steps
from rig import Rig

LONGEST = 12.0  # seconds: beyond every time-out of the nodes


@dataclasses.dataclass(frozen=True)
class Strike:
    """One fault and its node; 0 is whoever leads when it begins."""

    fault: Fault
    node: int
    seed: int

    def begin(self, rig: Rig, leader: int) -> tuple[int, Steps]:
        node = self.node or leader
        return node, self.fault.run(rig, node, random.Random(self.seed))


@dataclasses.dataclass(frozen=True)
class Episode:
    """Faults at the same time, for so many seconds; then the cluster has to recover."""

    strikes: tuple[Strike, ...]
    seconds: float

    @property
    def kind(self) -> str:
        return self.strikes[0].fault.kind if len(self.strikes) == 1 else "two at a time"


def spared(struck: typing.Sequence[tuple[Fault, int]], nodes: set[int], unwritable: set[int]) -> set[int]:
    """The nodes that have to go on: none, unless a majority is connected and can write to its disks."""
    harmed = set().union(*(fault.harmed(node, nodes) for fault, node in struck))
    down = {node for fault, node in struck if fault.harms == "node"}
    cut = [fault.harmed(node, nodes) for fault, node in struck if fault.harms == "pair"]
    able = nodes - down - unwritable
    most = max((sum({leader, node} not in cut for node in able) for leader in able), default=0)
    return nodes - harmed if 2 * most > len(nodes) else set()


def episodes(seed: int, kinds: typing.Sequence[str], pairs: float) -> typing.Iterator[Episode]:
    """Every kind in turn, shuffled anew each time; `pairs`: the share that has a second one beside it."""
    rng = random.Random(seed)

    def strike(kind: str) -> Strike:
        return Strike(FAULTS[kind], rng.choice((0, 0, 0, 1, 2, 3)), rng.getrandbits(32))
    while True:
        for kind in rng.sample(kinds, len(kinds)):
            others = [other for other in kinds if other != kind]
            second = [strike(rng.choice(others))] if others and rng.random() < pairs else []
            yield Episode((strike(kind), *second), min(0.3 + rng.expovariate(0.8), LONGEST))
