"""What must hold of histories, and of the nodes when all is quiet."""
import contextlib
import pathlib
import signal
import typing

import delays
from rig import WORK_SECONDS, Cluster, Process, Programs, execute


def judge(programs: Programs, history: pathlib.Path) -> str:
    """Why it is not linearizable; empty if it is."""
    done = execute(programs.path("octo-check"), history)
    return "" if done.returncode == 0 else f"octo-check: {done.returncode}\n{done.stdout}{done.stderr}"


def state(cluster: Cluster, node: int) -> dict[bytes, bytes]:
    """All that a node holds itself."""
    found: dict[bytes, bytes] = {}
    with cluster.client(node) as client:
        client("READONLY")
        cursor = b"0"
        while True:
            cursor, keys = client("SCAN", cursor, "COUNT", 1000)
            for key in keys:
                client.send("GET", key)
            found.update({key: client.receive() for key in keys})
            if cursor == b"0":
                return found


def same_everywhere(cluster: Cluster) -> str:
    """What differs between the nodes; empty if nothing does. To be called when nobody writes."""
    cluster.leader()
    cluster.wait(lambda: len({cluster.status(node)["applied"] for node in cluster.nodes()}) == 1,
                 "nodes that have applied the same")
    one, *others = cluster.nodes()
    first = state(cluster, one)
    for node in others:
        other = state(cluster, node)
        for key in sorted(first.keys() | other.keys()):
            if first.get(key) != other.get(key):
                return f"node {one} has {key!r} = {first.get(key)!r}, node {node} {other.get(key)!r}"
    return ""


@contextlib.contextmanager
def under_load(programs: Programs, cluster: Cluster, ports: typing.Iterable[int], bound: float,
               *flags: object) -> typing.Iterator[Process]:
    """Runs octo-load during the block. Its history must be linearizable and have no wait of `bound` seconds, and the
    nodes must have equal states afterwards."""
    history = cluster.path / "history"
    with programs.load(ports, "--keys", 40, "--time", f"{WORK_SECONDS}s", "--seed", 1, *flags,
                       *delays.flags(bound, history)) as load:
        yield load
        cluster.wait(lambda: delays.enough(history), "enough operations")
        load.send_signal(signal.SIGINT)
        answer, errors = load.communicate()
    assert load.returncode == 0, errors
    delays.check(answer, history, bound)
    why = judge(programs, history) or same_everywhere(cluster)
    assert not why, why
