"""The client protocol of NATS, JetStream's API, and the monitoring port."""
import json
import os
import socket
from typing import Any

TIMEOUT_SECONDS = 2


class Refused(Exception):
    """The request had no effect."""


class ApiError(Exception):
    """The server has answered with an error."""


class Connection:
    def __init__(self, host: str, user: str = "app") -> None:
        try:
            with socket.create_connection((host, 4222), TIMEOUT_SECONDS) as peer:
                peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.file = peer.makefile("rwb")
            self.file.readline()
        except OSError as error:
            raise Refused(repr(error)) from error
        self.inbox, self.requests = f"_INBOX.{os.urandom(8).hex()}", 0
        options = {"verbose": False, "headers": True, "no_responders": True, "user": user, "pass": user}
        self.file.write(f"CONNECT {json.dumps(options)}\r\nSUB {self.inbox}.* 1\r\n".encode())

    def send(self, subject: str, body: str, headers: str = "") -> None:
        """Each request has its own inbox, so that a late or repeated reply is not taken for the next one."""
        self.requests += 1
        inbox, head = f"{self.inbox}.{self.requests}", f"NATS/1.0\r\n{headers}\r\n" if headers else ""
        command = f"HPUB {subject} {inbox} {len(head)}" if head else f"PUB {subject} {inbox}"
        self.file.write(f"{command} {len(head + body)}\r\n{head}{body}\r\n".encode())
        self.file.flush()

    def receive(self, consumer: str = "") -> tuple[list[str], bytes]:
        """Returns the next reply to the last request or message from `consumer`: its first line, and its content."""
        while line := self.file.readline():
            words = line.decode().split()
            if words[0] == "PING":
                self.file.write(b"PONG\r\n")
                self.file.flush()
            elif words[0] in ("MSG", "HMSG"):
                content = self.file.read(int(words[-1]) + 2)
                if words[1] == f"{self.inbox}.{self.requests}" or consumer and consumer in words[3].split("."):
                    return words, content
        raise ConnectionResetError("the server has closed the connection")

    def request(self, subject: str, body: str, headers: str = "") -> Any:
        self.send(subject, body, headers)
        content = self.receive()[1]
        if content.startswith(b"NATS/1.0 503"):
            raise Refused("no responders")
        reply = json.loads(content)
        if "error" in reply:
            raise ApiError(reply["error"])
        return reply

    def api(self, name: str, /, **arguments: object) -> Any:
        return self.request(f"$JS.API.{name}", json.dumps(arguments) if arguments else "")


def monitor(host: str, path: str) -> Any:
    with socket.create_connection((host, 8222), TIMEOUT_SECONDS) as peer, peer.makefile("rb") as response:
        peer.sendall(f"GET /{path} HTTP/1.0\r\n\r\n".encode())
        return json.loads(response.read().partition(b"\r\n\r\n")[2])
