"""The client protocol of NATS, and JetStream's API."""
import json
import os
import socket
from typing import Any, NamedTuple

from answers import TIMEOUT_SECONDS, Refused


class ApiError(Exception):
    """The server has answered with an error."""


class Message(NamedTuple):
    subject: str
    reply: str
    headers: bytes
    body: bytes


class Connection:
    def __init__(self, host: str, timeout: float = TIMEOUT_SECONDS) -> None:
        try:
            with socket.create_connection((host, 4222), timeout) as peer:
                peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.file = peer.makefile("rwb")
            self.file.readline()
        except OSError as error:
            raise Refused(repr(error)) from error
        self.prefix, self.inboxes = f"_INBOX.{os.urandom(8).hex()}", 0
        options = {"verbose": False, "headers": True, "no_responders": True}
        self.file.write(f"CONNECT {json.dumps(options)}\r\nSUB {self.prefix}.* 1\r\n".encode())

    def new_inbox(self) -> str:
        """Each request has its own inbox, so that a late reply is not taken for the next one."""
        self.inboxes += 1
        return f"{self.prefix}.{self.inboxes}"

    def subscribe(self) -> str:
        """Returns a subject with its own subscription. A snapshot waits for one, and does not count wildcards."""
        subject = f"{self.new_inbox()}.own"
        self.file.write(f"SUB {subject} {self.inboxes + 1}\r\n".encode())
        return subject

    def send(self, subject: str, body: bytes = b"", inbox: str = "") -> None:
        self.file.write(f"PUB {subject} {inbox} {len(body)}\r\n".encode() + body + b"\r\n")
        self.file.flush()

    def receive(self) -> Message:
        while (line := self.file.readline()).endswith(b"\n"):
            verb, *words = line.decode().split()
            if verb == "PING":
                self.file.write(b"PONG\r\n")
                self.file.flush()
            elif verb in ("MSG", "HMSG"):
                size = int(words.pop())
                start = int(words.pop()) if verb == "HMSG" else 0
                if len(content := self.file.read(size + 2)) < size + 2:
                    break
                return Message(words[0], "".join(words[2:]), content[:start], content[start:size])
        raise ConnectionResetError("the server has closed the connection")

    def request(self, subject: str, body: bytes = b"") -> Any:
        self.send(subject, body, inbox := self.new_inbox())
        while (message := self.receive()).subject != inbox:
            continue
        if message.headers.startswith(b"NATS/1.0 503"):
            raise Refused("no responders")
        if message.body.startswith(b"-ERR"):
            raise ApiError(message.body)
        reply = json.loads(message.body or "{}")
        if "error" in reply:
            raise ApiError(reply["error"])
        return reply

    def api(self, name: str, /, **arguments: object) -> Any:
        return self.request(f"$JS.API.{name}", json.dumps(arguments).encode() if arguments else b"")
