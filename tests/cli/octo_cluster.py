"""Real clusters on loopback, and a Redis client that is no more than a socket: for tests."""
import contextlib
import fcntl
import json
import os
import pathlib
import random
import resource
import signal
import socket
import subprocess
import time

CRASHES = (signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV)
PORT_LOCKS = os.open(f"/tmp/octo-test-ports.{os.getuid()}", os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
RESERVED = set()  # The locks of one process do not exclude each other.


class Failure(Exception):
    """An error that the server replied."""


class Client:
    """One connection. Replies are bytes, int, None or list; an error is raised."""

    def __init__(self, port, timeout=15):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=timeout)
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


def free_ports(count):
    """Different ports, as free_port_of reserves them."""
    return [free_port_of(1) for _ in range(count)]


def free_port_of(count):
    """Reserves `count` free ports in a row, and returns the first. They are below the ports that the system gives to
    outgoing connections. A lock on one byte for each port keeps other tests away, also while a node is down."""
    while True:
        first = random.randrange(10000, 32768 - count)
        ports = range(first, first + count)
        if RESERVED.isdisjoint(ports):
            with contextlib.suppress(OSError):
                fcntl.lockf(PORT_LOCKS, fcntl.LOCK_EX | fcntl.LOCK_NB, count, first)
                for port in ports:
                    with socket.socket() as probe:
                        probe.bind(("127.0.0.1", port))
                RESERVED.update(ports)
                return first


def assert_no_crash(status, log):
    """A cluster survives the loss of one node, so a failed assertion or a sanitizer's report in that node fails a
    test only through this check. `status` is the node's return code, and `log` the path of its standard error."""
    assert -status not in CRASHES, (f"a node crashed with {signal.Signals(-status).name}:\n"
                                    f"{pathlib.Path(log).read_text(errors='replace')[-3000:]}")


class Cluster:
    """Nodes 1 .. count in a directory; stop() ends all that were started. `way` may put something
    between them: way(node, other, port) is the port at which `node` finds `other`, which listens at
    `port`. `environment(node)` is added to a node's. Unless `patient` is false, requests time out so late that a
    loaded host does not cause it."""

    def __init__(self, octod, octoctl, path, count=3, settings="", way=None, environment=None, patient=True):
        if patient and "request-timeout" not in settings:
            settings += "request-timeout: 10s\n"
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

    def make(self):
        (self.path / "keys").mkdir()
        for node in self.nodes():
            self.control("keygen", self.path / "keys" / str(node))
        for node in self.nodes():
            self.control("init", "--config", self.config(node))

    def control(self, *words):
        done = subprocess.run([self.octoctl, *map(str, words)], text=True, capture_output=True,
                              stdin=subprocess.DEVNULL)
        assert done.returncode == 0, f"{words}\n{done.stdout}{done.stderr}"
        return done.stdout

    def nodes(self):
        return range(1, self.count + 1)

    def config(self, node):
        return self.path / f"n{node}.yaml"

    def log(self, node):
        return (self.path / f"n{node}.log").read_text()

    def start(self, *nodes, descriptors=None, flags=()):
        def limit():
            if descriptors is not None:
                resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
        for node in nodes or self.nodes():
            with open(self.path / f"n{node}.log", "a", encoding="utf-8") as log:
                self.processes[node] = subprocess.Popen(
                    [self.octod, "--config", str(self.config(node)), *flags], stderr=log,
                    stdin=subprocess.DEVNULL, preexec_fn=limit,
                    env={**os.environ, **(self.environment(node) if self.environment else {})})

    def end(self, node, number=signal.SIGKILL, timeout=20):
        """Ends a node and returns its exit status. Fails if the node crashed."""
        process = self.processes.pop(node)
        process.send_signal(number)
        assert_no_crash(process.wait(timeout), self.path / f"n{node}.log")
        return process.returncode

    def stop(self):
        with contextlib.ExitStack() as stack:  # ends every node, even if one has crashed
            for node in self.processes:
                stack.callback(self.end, node)

    def status(self, node):
        """What the node tells on its control socket."""
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(10)
            directory = os.open(self.path / f"n{node}", os.O_PATH)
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

    def client(self, node, timeout=15):
        return Client(self.ports[node], timeout)

    def wait(self, condition, what, seconds=20):
        """Waits until condition() is true; errors of a node that is not there count as false."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            try:
                value = condition()
                if value:
                    return value
            except (OSError, AssertionError, Failure):
                pass
            time.sleep(0.02)
        logs = "\n".join(f"node {node}:\n{self.log(node)[-3000:]}" for node in self.nodes())
        raise AssertionError(f"not within {seconds} s: {what}\n{logs}")

    def leader(self, seconds=20):
        """The node that leads, as soon as a majority of those that run agrees."""
        def agreed():
            leaders = [self.status(node)["leader"] for node in self.processes]
            best = max(set(leaders), key=leaders.count)
            return best if best in self.processes and leaders.count(best) > self.count // 2 else 0
        return self.wait(agreed, "a leader", seconds)
