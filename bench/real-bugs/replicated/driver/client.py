"""Performs the workload `set` on a replicated system. Its argument is the protocol: `lines` or `redis`.

With `lines`, each node runs a small server around a Raft library, on port 7000. A request and its answer are one line:

    add 7             ok, once the element is committed
    remove 7          likewise
    local             ok 3 7, from the node's own replica as it is
    read              ok 3 7, from the node's own replica, once that has applied an entry for this read
    append COMMAND    ok; with this, a follower forwards an entry to the leader, if the library does not

The other answers are `fail TEXT` if the request certainly had no effect, and `info TEXT` if its outcome is unknown.
A broken connection can cut a request short, so a server must ignore a line without its newline.
"""
import json
import socket
import sys
from io import BufferedRWPair

Answer = dict[str, object]

LINES_PORT = 7000
REDIS_PORT = 6379
REDIS_KEYS = "abc"  # The set is spread over these keys, whose slots are in different shards.
REDIRECTS = 3
WAIT_MS = 1000

connections: dict[str, BufferedRWPair] = {}


class Refused(Exception):
    """The request had no effect."""


def send(host: str, port: int, request: str) -> BufferedRWPair:
    if host not in connections:
        try:
            connections[host] = socket.create_connection((host, port)).makefile("rwb")
        except OSError as error:
            raise Refused(repr(error)) from error
    connection = connections[host]
    connection.write(request.encode())
    connection.flush()
    return connection


def receive(connection: BufferedRWPair) -> str:
    line = connection.readline()
    if not line.endswith(b"\n"):
        raise ConnectionError("the server has closed the connection")
    return line.decode().rstrip()


def lines_perform(node: str, function: str, value: int | None) -> Answer:
    request = function if value is None else f"{function} {value}"
    outcome, _, text = receive(send(node, LINES_PORT, request + "\n")).partition(" ")
    if outcome != "ok":
        return {"type": outcome, "error": text}
    return {"type": "ok", "value": list(map(int, text.split())) if value is None else value}


def redis_call(host: str, command: str) -> tuple[str, list[int]]:
    """Follows redirects. Returns the host that has answered, and the integers of its reply."""
    for _ in range(REDIRECTS):
        connection = send(host, REDIS_PORT, command + "\r\n")
        line = receive(connection)
        if line.startswith(":"):
            return host, [int(line[1:])]
        if line.startswith("*"):  # Each element has a line with its length, and one with its text.
            return host, list(map(int, [receive(connection) for _ in range(2 * int(line[1:]))][1::2]))
        if not line.startswith("-MOVED"):
            break
        host = line.split()[2].partition(":")[0] or host
    raise Refused(line)


def redis_perform(node: str, _function: str, value: int | None) -> Answer:
    """A failover may drop what only a primary has, so an add counts as acknowledged once the replica has it too."""
    if value is None:
        return {"type": "ok", "value": [each for key in REDIS_KEYS for each in redis_call(node, f"SMEMBERS {key}")[1]]}
    primary, _ = redis_call(node, f"SADD {REDIS_KEYS[value % len(REDIS_KEYS)]} {value}")
    reply = receive(send(primary, REDIS_PORT, f"WAIT 1 {WAIT_MS}\r\n"))
    if reply.startswith(":") and reply != ":0":
        return {"type": "ok"}
    return {"type": "info", "error": f"WAIT returns {reply}"}


def main() -> None:
    perform = {"lines": lines_perform, "redis": redis_perform}[sys.argv[1]]
    for op in map(json.loads, sys.stdin):
        try:
            answer = perform(op["node"], op["f"], op["value"])
        except Refused as error:
            answer = {"type": "fail", "error": str(error)}
        except OSError as error:
            connections.clear()
            answer = {"type": "info", "error": repr(error)}
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
