"""Sends the operations of the workload `set` to server.go, or the one action of the arguments ACTION HOST."""
import json
import socket
import sys

from answers import TIMEOUT_SECONDS, Operation, Refused, serve

PORT = 7000


def perform(op: Operation) -> object:
    try:
        connection = socket.create_connection((op["node"], PORT), TIMEOUT_SECONDS)
    except OSError as error:
        raise Refused(repr(error)) from error
    with connection, connection.makefile() as lines:
        connection.sendall(json.dumps(op).encode() + b"\n")
        reply = json.loads(lines.readline())
    if reply["error"]:
        raise (Refused if reply["refused"] else OSError)(reply["error"])
    return reply["value"]


if sys.argv[1:]:
    perform({"f": sys.argv[1], "node": sys.argv[2]})
else:
    serve(perform)
