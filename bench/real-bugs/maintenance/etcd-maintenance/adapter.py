"""A set in etcd: each element is a key."""
import json
import sys

from gateway import Connection, Refused, encoded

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


for op in map(json.loads, sys.stdin):
    try:
        connection = connections.pop(op["node"], None) or Connection(op["node"])
        answer = {"type": "ok", "value": perform(connection, op["f"], str(op["value"]))}
        connections[op["node"]] = connection  # A request that fails drops its connection.
    except Refused as refusal:
        answer = {"type": "fail", "error": str(refusal)}
    except Exception as failure:  # noqa: BLE001
        answer = {"type": "info", "error": repr(failure)}
    print(json.dumps(answer), flush=True)
