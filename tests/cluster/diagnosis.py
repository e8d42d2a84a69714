"""What a failed test prints about its cluster: the state of each node, the load of the host, and the nodes' logs."""
import contextlib
import pathlib
import sys

import bounds
from octo_cluster import Cluster

LOG_LINES = 80
LINE_WIDTH = 140


def node_state(cluster: Cluster, node: int) -> str:
    try:
        status = cluster.status(node, bounds.SERVED)  # The node may be paused.
    except (OSError, AssertionError) as error:
        return f"no status: {error!r}"
    return " ".join(f"{name}={status.get(name)}" for name in
                    ("term", "leader", "commit", "applied", "disk_waiting", "disk_syncs", "commits"))


def host_load() -> list[str]:
    lines = []
    for name in ("loadavg", "pressure/cpu", "pressure/io"):
        with contextlib.suppress(OSError):  # a kernel may lack the last two
            lines.append(f"{name}: {pathlib.Path('/proc', name).read_text().splitlines()[0]}")
    return lines


def merged_logs(folder: pathlib.Path, until: str) -> list[str]:
    """The last lines of all nodes' logs before a time. Of a node's repeated lines only the first is kept."""
    lines = []
    for path in folder.glob("n*.log"):
        previous: list[str] = []
        for line in path.read_text(errors="replace").splitlines():
            moment, _, text = line.partition(" ")
            if text.split()[:3] != previous and not (until and moment > until):
                lines.append(f"{moment} {path.stem} {text}"[:LINE_WIDTH])
            previous = text.split()[:3]
    return sorted(lines)[-LOG_LINES:]


def explain(cluster: Cluster, error: BaseException) -> None:
    """If the error has an attribute `until`, a time as in the logs, the logs are shown up to that time."""
    print("", *merged_logs(cluster.path, getattr(error, "until", "")),
          *(f"node {node}: {node_state(cluster, node)}" for node in sorted(cluster.processes)),
          *host_load(), sep="\n", file=sys.stderr, flush=True)
