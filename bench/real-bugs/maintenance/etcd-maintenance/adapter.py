"""A set in etcd: each element is a key."""
import sys

from answers import Operation, serve
from gateway import Connection, encoded

connections: dict[str, Connection] = {}


def value(key: str) -> str:
    """Values have a few hundred bytes, so that the database has many pages."""
    return f"{key}," * 100


def perform(server: Connection, function: str, key: str) -> list[int] | None:
    if function == "add":
        server.call("kv/put", key=encoded(key), value=encoded(value(key)))
        return None
    if function == "remove":
        server.call("kv/deleterange", key=encoded(key))
        return None
    pairs = server.read()[1]
    if wrong := sorted(name for name, content in pairs if content != value(name)):
        print(f"octo: violated value these keys have values that were never put: {wrong}", file=sys.stderr)
    return sorted(int(name) for name, _ in pairs)


def answer(op: Operation) -> list[int] | None:
    connection = connections.pop(op["node"], None) or Connection(op["node"])
    result = perform(connection, op["f"], str(op["value"]))
    connections[op["node"]] = connection  # A request that fails drops its connection.
    return result


serve(answer)
