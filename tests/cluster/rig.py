"""A cluster of real nodes of which everything can be made to fail: what lies between them and before
them, their disks, their clocks, the processes."""
import mmap
import os
import pathlib
import sys
import typing

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "cli"))

from diagnosis import explain  # noqa: E402
from octo_cluster import Client, Cluster, Failure, free_ports  # noqa: E402
from ways import End, Ways  # noqa: E402

__all__ = ["CLIENT", "Client", "Cluster", "Failure", "Machine", "Programs", "Rig", "explain", "free_ports"]

CLIENT = "client"


class Machine:
    """The disk and the wall clock of one node: struct faults of faulty.c, in a file that it maps."""

    WORDS = ("wall_ns", "fail_one_in", "cut_one_in", "full", "stall_us", "calls", "struck")

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        path.write_bytes(bytes(4096))
        with open(path, "r+b") as file:
            self.words = memoryview(mmap.mmap(file.fileno(), 4096)).cast("q")

    def set(self, **values: int) -> None:
        for name, value in values.items():
            self.words[self.WORDS.index(name)] = value

    def get(self, name: str) -> int:
        return self.words[self.WORDS.index(name)]


class Programs(typing.NamedTuple):
    """Where they are built."""

    build: pathlib.Path

    def path(self, name: str) -> str:
        return str(self.build / "tools" / name)

    @property
    def faulty(self) -> str:
        library = self.build / "tests" / "cluster" / "libfaulty.so"
        assert library.is_file(), f"{library} is missing, and no disk would fail without it: ninja -C {self.build}"
        return str(library)


class Rig:
    """`with Rig(programs, directory) as rig:` ends all that was started."""

    def __init__(self, programs: Programs, path: pathlib.Path, settings: str = "", udp: bool = False) -> None:
        self.ways = Ways(udp)
        self.machines = {node: Machine(path / f"machine{node}") for node in (1, 2, 3)}
        self.programs = programs
        self.ways.__enter__()
        try:
            self.cluster = Cluster(programs.path("octod"), programs.path("octoctl"), path,
                                   settings=settings, way=self.ways.between,
                                   environment=self.environment)
            self.client_ports = {node: self.ways.between(CLIENT, node, port)
                                 for node, port in self.cluster.ports.items()}
        except BaseException:
            self.ways.__exit__()
            raise

    def __enter__(self) -> "Rig":
        return self

    def __exit__(self, _kind: typing.Any, error: BaseException | None, _traceback: typing.Any) -> None:
        try:
            if isinstance(error, Exception):
                explain(self.cluster, error)
            self.cluster.stop()
        finally:
            self.ways.__exit__()

    def environment(self, node: int) -> dict[str, str]:
        options = os.environ.get("ASAN_OPTIONS", "")
        return {"LD_PRELOAD": self.programs.faulty, "OCTO_FAULTS": str(self.machines[node].path),
                "ASAN_OPTIONS": f"{options}:verify_asan_link_order=0"}

    @property
    def nodes(self) -> set[int]:
        return set(self.cluster.nodes())

    def around(self, node: int) -> typing.Sequence[tuple[End, End]]:
        """Both directions between a node and each other one."""
        others = self.nodes - {node}
        return [(node, other) for other in others] + [(other, node) for other in others]
