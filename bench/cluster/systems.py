"""The three that are compared: a cluster of octod, one of etcd, and a Redis server that syncs every write."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import urllib.request
from typing import Any, Optional

PROJECT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(PROJECT))

from tests.cli.harness import WAIT_SECONDS, WORK_SECONDS, Process, connect, free_ports, wait_for  # noqa: E402

__all__ = ["WAIT_SECONDS", "WORK_SECONDS", "Process", "connect", "free_ports", "wait_for"]  # for the other modules

TICKS = os.sysconf("SC_CLK_TCK")

# Every sync of a process takes so much longer: alike for programs in C and in Go, which makes its system calls itself.
# With -D the program keeps the process id that it was started with.
SLOW = "strace -D -f --seccomp-bpf -qq -o /dev/null -e trace=fdatasync,fsync -e inject=fdatasync,fsync:delay_exit={}"


class System:
    """Servers of one kind on loopback, with their data below `directory`."""

    name = ""

    def __init__(self, directory: pathlib.Path, slow_us: int) -> None:
        self.directory = directory / self.name
        self.prefix = SLOW.format(slow_us).split() if slow_us else []
        self.processes: list[Process] = []
        self.addresses: list[str] = []  # followers first, the leader last

    def start(self) -> None:
        """Returns when they answer. `stop` ends also what did not get so far."""
        raise NotImplementedError

    def spawn(self, arguments: list[str]) -> None:
        log = self.directory / "log"
        self.processes.append(Process(*self.prefix, *arguments, stdout=log, stderr=log))

    def pids(self) -> list[int]:
        return [process.pid for process in self.processes]

    def processor(self) -> float:
        """Seconds of processor time that the servers have used."""
        ticks = 0
        for pid in self.pids():
            fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
            ticks += int(fields[11]) + int(fields[12])
        return ticks / TICKS

    def stop(self) -> None:
        for process in self.processes:
            process.send_signal(signal.SIGTERM)
        for process in self.processes:
            with process, contextlib.suppress(subprocess.TimeoutExpired):
                process.wait()


class Octod(System):
    """Three nodes, made by tools/cluster."""

    name = "octod"

    def __init__(self, directory: pathlib.Path, slow_us: int, programs: pathlib.Path) -> None:
        super().__init__(directory, slow_us)
        self.programs = programs
        self.environment = dict(os.environ, OCTO_PROGRAMS=str(self.wrapped(directory) if slow_us else programs))

    def start(self) -> None:
        port = free_ports(103)[0]  # The ports for peers are 100 above those for clients.
        self.environment["OCTO_PORT"] = str(port)
        self.call("start")
        leader = next(node for node in range(1, 4) if self.status(node)["role"] == "leader")
        self.addresses = [f"127.0.0.1:{port + node - 1}" for node in (1, 2, 3) if node != leader]
        self.addresses.append(f"127.0.0.1:{port + leader - 1}")

    def wrapped(self, directory: pathlib.Path) -> pathlib.Path:
        """A folder of programs in which octod begins with the prefix."""
        folder = directory / "programs"
        folder.mkdir()
        (folder / "octoctl").symlink_to(self.programs / "octoctl")
        (folder / "octod").write_text(f"#!/bin/sh\nexec {' '.join(self.prefix)} {self.programs}/octod \"$@\"\n")
        (folder / "octod").chmod(0o755)
        return folder

    def call(self, action: str) -> None:
        subprocess.run([PROJECT / "tools/cluster", action, self.directory], env=self.environment, check=True,
                       stdout=subprocess.DEVNULL)

    def status(self, node: int) -> dict[str, Any]:
        answer = subprocess.run([self.programs / "octoctl", "status", "--json", self.directory / f"n{node}"],
                                check=True, capture_output=True, text=True).stdout
        status: dict[str, Any] = json.loads(answer)
        return status

    def pids(self) -> list[int]:
        return [int((self.directory / f"n{node}/pid").read_text()) for node in (1, 2, 3)]

    def stop(self) -> None:
        self.call("stop")


class Etcd(System):
    """Three nodes with the defaults of Debian's package."""

    name = "etcd"

    def start(self) -> None:
        self.directory.mkdir()
        port = free_ports(6)[0]
        members = [f"n{i}=http://127.0.0.1:{port + 3 + i}" for i in range(3)]
        for i in range(3):
            client, peer = f"http://127.0.0.1:{port + i}", f"http://127.0.0.1:{port + 3 + i}"
            self.spawn(["etcd", "--name", f"n{i}", "--data-dir", str(self.directory / f"n{i}"),
                        "--listen-client-urls", client, "--advertise-client-urls", client,
                        "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                        "--initial-cluster", ",".join(members), "--log-level", "error"])
        nodes = [f"127.0.0.1:{port + i}" for i in range(3)]
        wait_for(lambda: all(self.status(node) is not None for node in nodes), "etcd starts")
        self.addresses = sorted(nodes, key=self.leads)

    def status(self, node: str) -> Optional[dict[str, Any]]:
        """None: it does not run, or knows no leader."""
        request = urllib.request.Request(f"http://{node}/v3/maintenance/status", data=b"{}")
        try:
            with urllib.request.urlopen(request, timeout=WAIT_SECONDS) as answer:
                status: dict[str, Any] = json.load(answer)
        except OSError:
            return None
        return status if status.get("leader", "0") != "0" else None

    def leads(self, node: str) -> bool:
        status = self.status(node)
        return status is not None and status["leader"] == status["header"]["member_id"]

    def revision(self) -> int:
        """How many writes there have been."""
        status = self.status(self.addresses[-1])
        return 0 if status is None else int(status["header"]["revision"])


class Redis(System):
    """One server that syncs before it answers: what a disk and a protocol cost without a cluster."""

    name = "redis"

    def start(self) -> None:
        self.directory.mkdir()
        port = free_ports(1)[0]
        self.spawn(["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--dir", str(self.directory),
                    "--save", "", "--appendonly", "yes", "--appendfsync", "always"])
        self.addresses = [f"127.0.0.1:{port}"]
        wait_for(lambda: self.answers(port), "redis-server starts", retry=(OSError,))

    def answers(self, port: int) -> bool:
        with connect(port) as client:
            client.sendall(b"PING\r\n")
            return client.recv(16).startswith(b"+PONG")
