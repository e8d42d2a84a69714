"""Clients: octo-load for octod and Redis, h2load for etcd, whose calls are HTTP/2 requests with a message each."""
import dataclasses
import json
import pathlib
import resource
import subprocess

import systems

VALUE_BYTES = 256


@dataclasses.dataclass
class Result:
    """What one run of clients measured."""

    per_second: float
    p50_us: float
    p99_us: float
    servers_us: float  # processor time of all servers, an operation
    client_us: float  # and of the clients


def redis_clients(system: systems.System, octo_load: pathlib.Path, operation: str, clients: int, seconds: int,
                  spread: bool, may_fail: bool = False) -> tuple[int, float, float]:
    """Operations that succeeded, and latencies."""
    place = "spread" if spread else "leader" if system.name == "octod" else "first"
    answer = subprocess.run(
        [octo_load, "--connect", ",".join(system.addresses), "--at", place, "--clients", str(clients), "--time",
         f"{seconds}s", "--mix", f"{operation}=1", "--value-bytes", str(VALUE_BYTES), "--seed", "1", "--json"],
        check=True, capture_output=True, text=True).stdout
    report = json.loads(answer)
    if report["ok"] == 0 or (report["ok"] != report["operations"] and not may_fail):
        raise SystemExit(f"cluster: {system.name}: {report['ok']} of {report['operations']} succeeded")
    return report["ok"], report["p50_us"], report["p99_us"]


def grpc(message: bytes) -> bytes:
    return b"\0" + len(message).to_bytes(4, "big") + message


def field(number: int, value: bytes) -> bytes:
    """Of a protobuf message: bytes."""
    head, size = [number << 3 | 2], len(value)
    while size >= 128:
        head.append(size & 127 | 128)
        size >>= 7
    return bytes([*head, size]) + value


CALLS = {
    "set": ("/etcdserverpb.KV/Put", grpc(field(1, b"key") + field(2, b"v" * VALUE_BYTES))),
    "get": ("/etcdserverpb.KV/Range", grpc(field(1, b"key"))),
}


def etcd_clients(system: systems.Etcd, operation: str, clients: int, seconds: int,
                 spread: bool) -> tuple[int, float, float]:
    """An h2load for each node that has clients; all write or read the same key, which is no harder than many."""
    path, message = CALLS[operation]
    body = system.directory / "body"
    body.write_bytes(message)
    nodes = system.addresses if spread else system.addresses[-1:]
    before = system.revision()
    running = []
    for i, node in enumerate(nodes):
        count = clients // len(nodes) + (i < clients % len(nodes))
        log = system.directory / f"latencies{i}"
        log.unlink(missing_ok=True)
        if count > 0:
            running.append((log, subprocess.Popen(
                ["h2load", "-c", str(count), "-D", str(seconds), "-d", body, "-H", "content-type: application/grpc",
                 "-H", "te: trailers", "--log-file", log, f"http://{node}{path}"], stdout=subprocess.DEVNULL)))
    latencies: list[int] = []
    for log, process in running:
        if process.wait() != 0:
            raise SystemExit("cluster: h2load failed")
        latencies += [int(line.split("\t")[2]) for line in log.read_text().splitlines()]
    written = system.revision() - before
    if operation == "set" and written < len(latencies):
        raise SystemExit(f"cluster: etcd answered {len(latencies)} writes and did {written}")
    latencies.sort()
    return len(latencies), latencies[len(latencies) // 2], latencies[len(latencies) * 99 // 100]


def children_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def measure(system: systems.System, octo_load: pathlib.Path, operation: str, clients: int, seconds: int,
            spread: bool) -> Result:
    """Lets clients write ("set") or read ("get") for a while."""
    servers, client = system.processor(), children_seconds()
    if isinstance(system, systems.Etcd):
        count, p50, p99 = etcd_clients(system, operation, clients, seconds, spread)
    else:
        count, p50, p99 = redis_clients(system, octo_load, operation, clients, seconds, spread)
    return Result(count / seconds, p50, p99, (system.processor() - servers) / count * 1e6,
                  (children_seconds() - client) / count * 1e6)
