"""A cluster of real nodes of which everything can be made to fail: what lies between them and before
them, their disks, their clocks, the processes."""
import functools
import itertools
import mmap
import os
import pathlib
import subprocess
import sys
import typing

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "cli"))

from diagnosis import explain  # noqa: E402
from harness import (ROOT, WAIT_SECONDS, WORK_SECONDS, FolderCase, Process, execute, free_ports,  # noqa: E402
                     join_all, take_paths)
from octo_cluster import RECOVERY_SECONDS, Client, Cluster, Failure, metrics  # noqa: E402
from ways import End, Ways  # noqa: E402

__all__ = ["CLIENT", "RECOVERY_SECONDS", "ROOT", "WAIT_SECONDS", "WORK_SECONDS", "Client", "Cluster", "Failure",
           "FolderCase", "Machine", "Process", "Programs", "Rig", "execute", "explain", "free_ports", "join_all",
           "metrics"]

CLIENT = "client"


class Machine:
    """The disk and the wall clock of one node: struct faults of faulty.c, in a file that it maps."""

    WORDS = ("wall_ns", "fail_one_in", "cut_one_in", "full", "stall_us", "hangs", "system", "calls", "struck",
             "bad_reads", "range_count")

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

    def damage(self, *ranges: tuple[bool, int, int, int]) -> None:
        """Replaces the bad ranges of the disk. Each has the fields of struct range."""
        assert len(ranges) <= 16
        for at, word in enumerate(itertools.chain(*ranges), len(self.WORDS)):
            self.words[at] = word
        self.set(range_count=len(ranges))

    def environment(self, programs: "Programs") -> dict[str, str]:
        """A sanitizer's library wants to be loaded first, but need not be."""
        return {"LD_PRELOAD": programs.faulty, "OCTO_FAULTS": str(self.path),
                "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


class Programs(typing.NamedTuple):
    """Where they are built."""

    build: pathlib.Path

    @staticmethod
    @functools.cache
    def given() -> "Programs":
        """The build that the first argument of the script names."""
        return Programs(pathlib.Path(*take_paths(1)))

    @staticmethod
    def previous() -> "Programs":
        return Programs(pathlib.Path(os.environ["OCTO_PREVIOUS"]).resolve())

    def path(self, name: str) -> str:
        return str(self.build / "tools" / name)

    def octoctl(self, *words: object) -> "subprocess.CompletedProcess[str]":
        return execute(self.path("octoctl"), *words)

    def cluster(self, *arguments: typing.Any, **options: typing.Any) -> Cluster:
        return Cluster(self.path("octod"), self.path("octoctl"), *arguments, **options)

    def load(self, ports: typing.Iterable[int], *flags: object) -> Process:
        """Starts octo-load, with its clients spread over the ports."""
        return Process(self.path("octo-load"), "--connect", ",".join(f"127.0.0.1:{port}" for port in ports), "--at",
                       "spread", "--json", *flags, stderr=subprocess.PIPE)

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
            self.cluster = programs.cluster(path, settings=settings, way=self.ways.between,
                                            environment=lambda node: self.machines[node].environment(programs))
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

    @property
    def nodes(self) -> set[int]:
        return set(self.cluster.nodes())

    def around(self, node: int) -> typing.Sequence[tuple[End, End]]:
        """Both directions between a node and each other one."""
        others = self.nodes - {node}
        return [(node, other) for other in others] + [(other, node) for other in others]
