"""Performs the workload `queue` with NSQ's TCP protocol. Each operation has a connection of its own."""
import select
import socket
import struct

from answers import TIMEOUT_SECONDS, Operation, Refused, serve  # type: ignore[import]

PORT = 4150
MAGIC = b"  V2"
ERROR_FRAME = 1
MESSAGE_ID, MESSAGE_BODY = slice(10, 26), slice(26, None)
EMPTY_SECONDS = 0.5  # The queue is empty if no message comes for so long.


def receive(connection: socket.socket, size: int) -> bytes:
    data = b""
    while len(data) < size:
        if not (part := connection.recv(size - len(data))):
            raise ConnectionError("the server has closed the connection")
        data += part
    return data


def frame(connection: socket.socket) -> bytes:
    size, kind = struct.unpack(">II", receive(connection, 8))
    body = receive(connection, size - 4)
    if kind == ERROR_FRAME:
        raise OSError(body.decode())
    return body


def enqueue(connection: socket.socket, body: bytes) -> None:
    connection.sendall(MAGIC + b"PUB jobs\n" + struct.pack(">I", len(body)) + body)
    frame(connection)


def dequeue(connection: socket.socket) -> int | None:
    connection.sendall(MAGIC + b"SUB jobs work\nRDY 1\n")
    frame(connection)
    if not select.select([connection], [], [], EMPTY_SECONDS)[0]:
        return None
    message = frame(connection)
    # FIN has no reply, so that of CLS shows that the server has handled it.
    connection.sendall(b"RDY 0\nFIN %s\nCLS\n" % message[MESSAGE_ID])
    while frame(connection) != b"CLOSE_WAIT":
        pass
    return int(message[MESSAGE_BODY])


def perform(op: Operation) -> int | None:
    try:
        connection = socket.create_connection((op["node"], PORT), TIMEOUT_SECONDS)
    except OSError as error:
        raise Refused(repr(error)) from error
    with connection:
        if op["f"] == "dequeue":
            return dequeue(connection)
        enqueue(connection, b"%d" % op["value"])
        return None


serve(perform)
