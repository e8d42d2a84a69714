"""The operator's commands: setup, ready, snapshot, join and leave."""
import os
import socket
import struct
import sys
import time

from client import GET_DATA, NO_WATCH, NULL, PARENT, RECONFIG, Session, create, sized

command, target, members = sys.argv[1], os.getenv("OCTO_TARGET", ""), os.getenv("OCTO_MEMBERS", "").split()


def expect(node: str, port: int, request: bytes, text: bytes) -> None:
    with socket.create_connection((node, port), timeout=4) as peer, peer.makefile("rb") as stream:
        peer.sendall(request)
        if text not in (reply := stream.read()):
            sys.exit(f"{node} answers {reply!r}")


def reconfigure(session: Session) -> None:
    """Names the version of the configuration, so that a delayed request cannot undo a later change."""
    reply = session.call(GET_DATA, sized(b"/zookeeper/config") + NO_WATCH)
    version = int(reply[4:4 + int.from_bytes(reply[:4], "big")].rpartition(b"version=")[2], 16)
    joining = sized(f"server.{target[1:]}={target}:2888:3888:participant;2181".encode())
    change = joining + NULL if command == "join" else NULL + sized(target[1:].encode())
    session.call(RECONFIG, change + NULL + struct.pack(">q", version))


if command == "setup":
    first = Session("n1")
    try:
        create(first, PARENT)
    except OSError:  # An earlier attempt may have succeeded.
        first.call(GET_DATA, sized(PARENT) + NO_WATCH)
elif command == "ready":
    for member in members:
        expect(member, 2181, b"srvr", b"Mode: ")
elif command == "snapshot":
    expect(target, 8080, b"GET /commands/snapshot?streaming=false HTTP/1.0\r\nAuthorization: digest a:b\r\n\r\n",
           b"200 OK")
else:
    helpers = [Session(member) for member in members if member != target]
    while True:
        for helper in helpers:
            try:
                reconfigure(helper)
                sys.exit()
            except (OSError, ValueError) as error:
                print(repr(error), flush=True)
                time.sleep(0.5)
