"""The workload `set` on the children of /set. It speaks ZooKeeper's protocol, and never repeats a request."""
import json
import select
import socket
import struct
import sys

CREATE, DELETE, GET_DATA, SET_DATA, GET_CHILDREN, RECONFIG = 1, 2, 4, 5, 8, 16
NO_NODE = -101
NULL = ANY_VERSION = struct.pack(">i", -1)
NO_WATCH = b"\0"
PARENT = b"/set"


class NoEffect(OSError):
    """The request has certainly changed nothing."""


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


class Session:
    """A session with one server. A new connection resumes it, unless it has expired."""

    def __init__(self, node: str) -> None:
        self.node, self.xid = node, 0
        self.credentials = bytes(8) + sized(bytes(16))  # the session's ID and password
        self.peer: socket.socket | None = None

    def close(self) -> None:
        if self.peer:
            self.peer.close()
        self.peer = None

    def exchange(self, request: bytes) -> bytes:
        assert self.peer
        self.peer.sendall(sized(request))
        reply = b""
        while len(reply) < 4 + int.from_bytes(reply[:4], "big"):
            if not (part := self.peer.recv(65536)):
                raise ConnectionError("the server has closed the connection")
            reply += part
        return reply[4:]

    def connect(self) -> None:
        self.peer = socket.create_connection((self.node, 2181), timeout=2)
        reply = self.exchange(struct.pack(">iqi", 0, 0, 4000) + self.credentials + b"\0")
        self.credentials = reply[8:36]
        if reply[4:8] == bytes(4):  # The session has expired, and the reply has the ID 0, which asks for a new one.
            raise ConnectionError("the session has expired")

    def call(self, opcode: int, request: bytes) -> bytes:
        try:
            if not self.peer or select.select([self.peer], [], [], 0)[0]:  # Only the end of the stream comes unasked.
                self.close()
                self.connect()
        except OSError as error:
            self.close()
            raise NoEffect(repr(error)) from error
        self.xid += 1
        try:
            reply = self.exchange(struct.pack(">ii", self.xid, opcode) + request)
        except OSError:
            self.close()
            raise
        xid, _, code = struct.unpack_from(">iqi", reply)
        if xid != self.xid:
            self.close()
            raise OSError(f"the reply to request {self.xid} has the number {xid}")
        if code:
            raise (NoEffect if code == NO_NODE else OSError)(f"error {code}")
        return reply[16:]


def create(session: Session, path: bytes) -> None:
    open_acl = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
    session.call(CREATE, sized(path) + sized(b"") + open_acl + bytes(4))


def perform(session: Session, function: str, value: int | None) -> list[int] | None:
    path = PARENT + f"/{value}".encode()
    if function == "add":
        create(session, path)
        return None
    if function == "remove":
        session.call(DELETE, sized(path) + ANY_VERSION)
        return None
    if function == "read":  # The manual promises a linearizable read only after a write; `sync` needs no quorum.
        session.call(SET_DATA, sized(PARENT) + sized(b"") + ANY_VERSION)
    reply, names, start = session.call(GET_CHILDREN, sized(PARENT) + NO_WATCH), [], 4
    while start < len(reply):
        end = start + 4 + int.from_bytes(reply[start:start + 4], "big")
        names.append(reply[start + 4:end])
        start = end
    return sorted(map(int, names))


if __name__ == "__main__":
    sessions: dict[str, Session] = {}
    for op in map(json.loads, sys.stdin):
        try:
            result = perform(sessions.setdefault(op["node"], Session(op["node"])), op["f"], op["value"])
            print(json.dumps({"type": "ok", "value": result}), flush=True)
        except OSError as error:
            outcome = "fail" if isinstance(error, NoEffect) else "info"
            print(json.dumps({"type": outcome, "error": repr(error)}), flush=True)
