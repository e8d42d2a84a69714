"""Clusters of octod and etcd for bench/scale: they are filled, restarted and given a new member."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

from load import field, grpc
from systems import WAIT_SECONDS, WORK_SECONDS, Process, wait_for

Pairs = list[tuple[bytes, bytes]]
CLIENTS = 16


class Cluster:
    """The nodes 1 to `count` on loopback. They and one more node use the ten ports from `port` on."""

    def __init__(self, directory: pathlib.Path, count: int, port: int, prefix: list[str]) -> None:
        self.directory, self.port, self.prefix = directory, port, prefix
        self.nodes = list(range(1, count + 1))
        self.processes: dict[int, Process] = {}

    def client(self, node: int) -> str:
        return f"127.0.0.1:{self.port + node}"

    def peer(self, node: int) -> str:
        return f"127.0.0.1:{self.port + 5 + node}"

    def start(self, node: int) -> None:
        log = self.directory / f"n{node}.log"
        self.processes[node] = Process(*self.prefix, *self.command(node), stdout=log, stderr=log)

    def kill(self, *nodes: int) -> None:
        with contextlib.ExitStack() as stack:  # It kills every node, even if one has crashed.
            for node in nodes:
                stack.enter_context(self.processes.pop(node))

    def wait(self, what: str, done: Callable[[], object]) -> None:
        def alive_and_done() -> object:
            for node, process in self.processes.items():
                if process.poll() is not None:
                    raise SystemExit(f"scale: node {node} exited:\n"
                                     + (self.directory / f"n{node}.log").read_text()[-2000:])
            return done()
        wait_for(alive_and_done, what, WORK_SECONDS, (OSError, json.JSONDecodeError))

    def counter(self, file: str, name: str) -> int:
        """A number from a file in /proc about node 1."""
        text = pathlib.Path(f"/proc/{self.processes[1].pid}/{file}").read_text()
        return int(text.split(f"\n{name}:")[1].split()[0])

    def command(self, node: int) -> list[str]:
        raise NotImplementedError

    def create(self) -> None:
        """Prepares the directories of the first nodes."""

    def add(self, node: int) -> None:
        """Makes a node a learner, and prepares its directory."""
        raise NotImplementedError

    def remove(self, node: int) -> None:
        raise NotImplementedError

    def status(self, node: int) -> dict[str, int]:
        """Returns the node's term, leader and applied index."""
        raise NotImplementedError

    def write(self, batches: Iterator[Pairs]) -> None:
        raise NotImplementedError

    def snapshot(self, node: int) -> None:
        raise NotImplementedError

    def load(self, keys: int, value_bytes: int, meanwhile: Callable[[], None]) -> tuple[float, float, float]:
        """Overwrites keys while `meanwhile` runs. Returns writes per second, and the p99 and maximum in ms."""
        raise NotImplementedError


class Octod(Cluster):
    programs: pathlib.Path
    octo_load: pathlib.Path
    memory_mib: int

    def control(self, *words: object) -> None:
        subprocess.run([self.programs / "octoctl", *map(str, words)], cwd=self.directory, check=True,
                       stdout=subprocess.DEVNULL)

    def command(self, node: int) -> list[str]:
        return [str(self.programs / "octod"), "--config", str(self.directory / f"n{node}.yaml")]

    def init(self, node: int, *flags: str) -> None:
        (self.directory / f"n{node}.yaml").write_text(
            f"cluster-id: 1\nnode-id: {node}\ndirectory: n{node}\nkey-file: keys/{node}\nrequest-timeout: 300s\n"
            f"client-listen: {self.client(node)}\nmemory-bytes: {self.memory_mib}MiB\nnodes:\n"
            + "".join(f"  {other}: {self.peer(other)}\n" for other in sorted({node, *self.nodes})))
        self.control("init", "--config", f"n{node}.yaml", *flags)

    def create(self) -> None:
        (self.directory / "keys").mkdir()
        for node in [*self.nodes, len(self.nodes) + 1]:
            self.control("keygen", f"keys/{node}")
        for node in self.nodes:
            self.init(node)

    def add(self, node: int) -> None:
        self.control("members", f"n{self.status(1)['leader']}", "add", self.peer(node), f"keys/{node}.pub")
        self.init(node, "--joins")

    def remove(self, node: int) -> None:
        self.control("members", f"n{self.status(1)['leader']}", "remove", node)

    def status(self, node: int) -> dict[str, int]:
        with contextlib.ExitStack() as stack:
            folder = os.open(self.directory / f"n{node}", os.O_PATH)  # The path may be too long for a socket.
            stack.callback(os.close, folder)
            control = stack.enter_context(socket.socket(socket.AF_UNIX))
            control.connect(f"/proc/self/fd/{folder}/control")
            control.sendall(b"status\n")
            status: dict[str, int] = json.loads(stack.enter_context(control.makefile()).readline())
        return status

    def write(self, batches: Iterator[Pairs]) -> None:
        with socket.create_connection(("127.0.0.1", self.port + self.status(1)["leader"])) as server:
            for pairs in batches:
                server.sendall(b"*%d\r\n$4\r\nMSET\r\n" % (1 + 2 * len(pairs)) + b"".join(
                    [b"$%d\r\n%s\r\n$%d\r\n%s\r\n" % (len(key), key, len(value), value) for key, value in pairs]))
                if (reply := server.recv(256)) != b"+OK\r\n":
                    raise SystemExit(f"scale: octod answered {reply!r}")

    def snapshot(self, node: int) -> None:
        self.control("snapshot", f"n{node}")

    def load(self, keys: int, value_bytes: int, meanwhile: Callable[[], None]) -> tuple[float, float, float]:
        before = self.status(1)["applied"]
        with subprocess.Popen([self.octo_load, "--connect", ",".join(map(self.client, self.nodes)), "--clients",
                               str(CLIENTS), "--time", f"{WORK_SECONDS}s", "--timeout", "300s", "--mix", "set=1",
                               "--keys", str(keys), "--value-bytes", str(value_bytes), "--json"],
                              stdout=subprocess.PIPE) as clients:
            try:
                self.wait("the clients", lambda: clients.poll() or self.status(1)["applied"] > before + 2 * CLIENTS)
                meanwhile()
            finally:
                clients.send_signal(signal.SIGINT)
            report = json.loads(clients.communicate()[0])
        return report["per_second"], report["p99_us"] / 1000, report["max_us"] / 1000


class Etcd(Cluster):
    """Its database is its snapshot, so the nearest operation is the one that streams a backup."""

    GRPC = ["-H", "content-type: application/grpc", "-H", "te: trailers"]
    learner = ""

    def command(self, node: int) -> list[str]:
        client, peer = f"http://{self.client(node)}", f"http://{self.peer(node)}"
        members = ",".join(f"n{other}=http://{self.peer(other)}" for other in sorted({node, *self.nodes}))
        return ["etcd", "--name", f"n{node}", "--data-dir", str(self.directory / f"n{node}"), "--listen-client-urls",
                client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls",
                peer, "--initial-cluster", members, "--initial-cluster-state",
                "new" if node in self.nodes else "existing", "--quota-backend-bytes", str(8 << 30), "--max-txn-ops",
                "10000", "--log-level", "error"]

    def post(self, node: int, path: str, body: object) -> Any:
        with urllib.request.urlopen(f"http://{self.client(node)}/v3/{path}", json.dumps(body).encode(),
                                    WAIT_SECONDS) as answer:
            return json.load(answer)

    def call(self, node: int, method: str, message: bytes) -> None:
        subprocess.run(["nghttp", "-n", "-w", "24", "-W", "24", "-d", "-", *self.GRPC,
                        f"http://{self.client(node)}/etcdserverpb.{method}"], input=grpc(message), check=True)

    def add(self, node: int) -> None:
        def added() -> bool:  # It refuses for the first seconds after a restart.
            body = {"peerURLs": [f"http://{self.peer(node)}"], "isLearner": True}
            self.learner = self.post(1, "cluster/member/add", body)["member"]["ID"]
            return True
        self.wait("etcd to add a member", added)

    def remove(self, node: int) -> None:
        self.post(1, "cluster/member/remove", {"ID": self.learner})

    def status(self, node: int) -> dict[str, int]:
        status = self.post(node, "maintenance/status", {})
        return {"term": int(status["raftTerm"]), "leader": int(status.get("leader", 0)),
                "applied": int(status["header"]["revision"])}

    def write(self, batches: Iterator[Pairs]) -> None:
        revision = self.status(1)["applied"]
        for pairs in batches:
            self.call(1, "KV/Txn", b"".join([field(2, field(2, field(1, key) + field(2, value))) for key, value in pairs]))
            revision += 1
        if self.status(1)["applied"] != revision:
            raise SystemExit("scale: etcd refused a transaction")

    def snapshot(self, node: int) -> None:
        self.call(node, "Maintenance/Snapshot", b"")

    def load(self, keys: int, value_bytes: int, meanwhile: Callable[[], None]) -> tuple[float, float, float]:
        """h2load writes one key, and reports only at the end of a fixed time. It therefore runs again and again."""
        body, log = self.directory / "body", self.directory / "latencies"
        body.write_bytes(grpc(field(1, b"load:0") + field(2, b"x" * value_bytes)))
        log.write_bytes(b"")
        seconds = 0
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            work = pool.submit(meanwhile)
            while seconds == 0 or not work.done():
                subprocess.run(["h2load", "-c", str(CLIENTS), "-D", "1", "-d", body, *self.GRPC, "--log-file", log,
                                f"http://{self.client(1)}/etcdserverpb.KV/Put"], stdout=subprocess.DEVNULL, check=True)
                seconds += 1
            work.result()
        latencies = sorted(int(line.split("\t")[2]) / 1000 for line in log.read_text().splitlines())
        return len(latencies) / seconds, latencies[len(latencies) * 99 // 100], latencies[-1]
