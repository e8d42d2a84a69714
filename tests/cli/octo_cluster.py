"""Real clusters on loopback, and a Redis client that is no more than a socket: for tests."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import resource
import signal
import socket
import subprocess
import threading
import time

from harness import WAIT_SECONDS, Process, execute, free_ports, http_open, join_all, wait_for

RECOVERY_SECONDS = 3  # Clients are served again within this time after a leader has failed.


class Failure(Exception):
    """An error that the server replied."""


class Client:
    """One connection. Replies are bytes, int, None or list; an error is raised."""

    def __init__(self, port, timeout=WAIT_SECONDS):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.bytes = b""

    def close(self):
        self.socket.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    @staticmethod
    def encode(*words):
        words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
        return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word)
                                                  for word in words)

    def send(self, *words):
        self.socket.sendall(self.encode(*words))

    def more(self):
        chunk = self.socket.recv(65536)
        if not chunk:
            raise ConnectionError("the server closed")
        self.bytes += chunk

    def line(self):
        while b"\r\n" not in self.bytes:
            self.more()
        line, self.bytes = self.bytes.split(b"\r\n", 1)
        return line

    def receive(self):
        line = self.line()
        kind, rest = line[:1], line[1:]
        if kind == b"-":
            raise Failure(rest.decode())
        if kind == b":":
            return int(rest)
        if kind == b"$":
            size = int(rest)
            if size < 0:
                return None
            while len(self.bytes) < size + 2:
                self.more()
            value, self.bytes = self.bytes[:size], self.bytes[size + 2:]
            return value
        if kind == b"*":
            return None if int(rest) < 0 else [self.receive() for _ in range(int(rest))]
        assert kind == b"+", line
        return rest

    def __call__(self, *words):
        self.send(*words)
        return self.receive()


def certify(folder, name, key=("ec", "-pkeyopt", "ec_paramgen_curve:P-256")):
    """Writes NAME.key and NAME.crt, a self-signed certificate for loopback."""
    execute("openssl", "req", "-x509", "-newkey", *key, "-nodes", "-subj", f"/CN={name}", "-addext",
            "subjectAltName=IP:127.0.0.1", "-keyout", f"{name}.key", "-out", f"{name}.crt", cwd=folder, status=0)


def log_ends(folder):
    return "".join(f"{path.name}:\n{path.read_text(errors='replace')[-3000:]}" for path in sorted(folder.glob("*.log")))


def metrics_page(port):
    with http_open(port) as page:
        return page.read().decode()


def metrics(port):
    return {name: float(value) for name, value in re.findall(r"(?m)^([^#]\S*) (\S+)$", metrics_page(port))}


class Cluster:
    """Nodes 1 .. count in a directory; stop() and `with` end all that were started. `way` may put something
    between them: way(node, other, port) is the port at which `node` finds `other`, which listens at
    `port`. `environment(node)` is added to a node's. Unless `patient` is false, requests time out so late that a
    loaded host does not cause it."""

    def __init__(self, octod, octoctl, path, count=3, settings="", way=None, environment=None, patient=True):
        if patient and "request-timeout" not in settings:
            settings += "request-timeout: 10s\n"
        if execute("stat", "-f", "-c", "%T", path).stdout == "tmpfs\n":
            settings += "allow-tmpfs: on\n"
        self.octod, self.octoctl, self.path = octod, octoctl, pathlib.Path(path)
        self.count = count
        ports = free_ports(2 * count)
        self.ports = dict(enumerate(ports[:count], 1))
        self.node_ports = dict(enumerate(ports[count:], 1))
        self.processes = {}
        self.environment = environment
        clients = "".join(f"  {n}: 127.0.0.1:{port}\n" for n, port in self.ports.items())
        for node in self.nodes():
            found = {n: port if way is None or n == node else way(node, n, port)
                     for n, port in self.node_ports.items()}
            nodes = "".join(f"  {n}: 127.0.0.1:{port}\n" for n, port in found.items())
            self.config(node).write_text(
                f"cluster-id: 4711\nnode-id: {node}\ndirectory: n{node}\n"
                f"key-file: keys/{node}\nclient-listen: 127.0.0.1:{self.ports[node]}\n"
                f"memory-bytes: 16MiB\n{settings}nodes:\n{nodes}clients:\n{clients}")
        self.make()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def make(self):
        (self.path / "keys").mkdir()
        self.at_once(lambda node: self.control("keygen", self.path / "keys" / str(node)))
        self.at_once(lambda node: self.control("init", "--config", self.config(node)))

    def at_once(self, work):
        """Calls work(node) for all nodes in parallel, which saves time if it waits for the disk."""
        with concurrent.futures.ThreadPoolExecutor(self.count) as pool:
            return list(pool.map(work, self.nodes()))

    def control(self, *words):
        return execute(self.octoctl, *words, status=0).stdout

    def nodes(self):
        return range(1, self.count + 1)

    def place(self, node):
        return self.path / f"n{node}"

    def config(self, node):
        return self.path / f"n{node}.yaml"

    def log(self, node):
        return (self.path / f"n{node}.log").read_text()

    def start(self, *nodes, descriptors=None, flags=()):
        def limit():
            resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
        for node in nodes or self.nodes():
            self.processes[node] = Process(
                self.octod, "--config", self.config(node), *flags, stdin=subprocess.DEVNULL, stdout=None,
                stderr=self.path / f"n{node}.log", preexec_fn=limit if descriptors else None,
                variables=self.environment(node) if self.environment else {})

    def serve(self, *nodes, **options):
        """Starts nodes, and waits until all that run are ready and connected to each other. Returns the leader."""
        def settled(status):
            return status["ready"] and sum(peer["connected"] for peer in status["nodes"]) >= len(self.processes)
        self.start(*nodes, **options)
        self.wait(lambda: all(settled(self.status(node)) for node in self.processes), "nodes that are ready")
        return self.leader()

    def restart(self, node, *flags, octod=None):
        """Stops a node gracefully if it runs, and starts it. From then on, the cluster's program is `octod`."""
        if node in self.processes:
            assert self.end(node, signal.SIGTERM) == 0, self.log(node)
        self.octod = octod or self.octod
        self.start(node, flags=flags)

    def end(self, node, number=signal.SIGKILL):
        """Ends a node and returns its exit status. Fails if the node crashed."""
        return self.processes.pop(node).end(number)

    def stop(self):
        with contextlib.ExitStack() as stack:  # ends every node, even if one has crashed
            for node in self.processes:
                stack.callback(self.end, node)

    def status(self, node, timeout=WAIT_SECONDS):
        """What the node tells on its control socket."""
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(timeout)
            directory = os.open(self.place(node), os.O_PATH)
            try:
                control.connect(f"/proc/self/fd/{directory}/control")
            finally:
                os.close(directory)
            control.sendall(b"status\n")
            answer = b""
            while not answer.endswith(b"\n"):
                chunk = control.recv(65536)
                assert chunk, "the node ended"
                answer += chunk
        return json.loads(answer)

    def client(self, node, timeout=WAIT_SECONDS):
        return Client(self.ports[node], timeout)

    def ask(self, node, *words):
        """Sends one command over a new connection."""
        with self.client(node) as client:
            return client(*words)

    def insist(self, node, *words):
        """Repeats a command until it has a true reply."""
        return self.wait(lambda: self.ask(node, *words), f"{words[0]} at node {node}")

    def wait(self, condition, what, seconds=WAIT_SECONDS):
        """Returns the first true value of condition(). The errors of a node that does not serve count as false."""
        return wait_for(condition, what, seconds, (OSError, AssertionError, Failure), lambda: log_ends(self.path))

    def leader(self, seconds=WAIT_SECONDS):
        """The node that leads, as soon as a majority of those that run agrees."""
        def agreed():
            leaders = [self.status(node)["leader"] for node in self.processes]
            best = max(set(leaders), key=leaders.count)
            return best if best in self.processes and leaders.count(best) > self.count // 2 else 0
        return self.wait(agreed, "a leader", seconds)

    def lead(self, node):
        """Transfers the leadership to the node."""
        self.wait(lambda: self.leader() == node or not self.control("transfer", self.place(self.leader()), node),
                  f"node {node} leads")


class Writers:
    """Clients that write new keys during a `with`, and remember what was acknowledged. A client that loses its node
    continues at the next one."""

    def __init__(self, cluster, count):
        self.cluster = cluster
        self.stopping = False
        self.acknowledged = [0] * count
        self.times = []  # when each acknowledged write began and ended
        self.threads = [threading.Thread(target=self.run, args=(number,), daemon=True) for number in range(count)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        join_all(self.threads)

    def run(self, number):
        node = number
        while not self.stopping:
            node = node % self.cluster.count + 1
            try:
                with self.cluster.client(node) as client:
                    while not self.stopping:
                        next_one, began = self.acknowledged[number] + 1, time.monotonic()
                        client("SET", f"key:{number}:{next_one}", next_one)
                        self.times.append((began, time.monotonic()))
                        self.acknowledged[number] = next_one
            except (OSError, Failure):
                time.sleep(0.01)  # the client backs off
