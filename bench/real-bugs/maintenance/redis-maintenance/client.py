"""The workload `set` on Redis. Each element is a key. It speaks the protocol itself, as redis-py is slow to start."""
import socket
from typing import Any, BinaryIO

from answers import TIMEOUT_SECONDS, Operation, Refused, serve

PORT = 6379


def receive(replies: BinaryIO) -> Any:
    line = replies.readline()
    if not line.endswith(b"\r\n"):
        raise OSError("the connection was closed")
    kind, text = line[:1], line[1:-2].decode()
    if kind == b"-":
        raise OSError(text)
    if kind == b"*":
        return [receive(replies) for _ in range(int(text))]
    if kind == b"$":
        data = replies.read(int(text) + 2)
        if len(data) != int(text) + 2:
            raise OSError("the connection was closed")
        return data[:-2].decode()
    return text


def perform(op: Operation) -> object:
    key = op.get("value")
    command = {"add": f"SET {key} {key}", "remove": f"DEL {key}", "read": "KEYS *"}[op["f"]]
    try:
        connection = socket.create_connection((op["node"], PORT), TIMEOUT_SECONDS)
    except OSError as error:
        raise Refused(repr(error)) from error
    with connection, connection.makefile("rb") as replies:
        connection.sendall(command.encode() + b"\r\n")
        reply = receive(replies)
    return [int(name) for name in reply] if op["f"] == "read" else None


serve(perform)
