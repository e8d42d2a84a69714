"""An operator's commands for the servers of client.py's protocol `lines`: ready, snapshot, transfer, join or leave.

All but the first are requests with the number of the target, such as `join 4`. A node that cannot perform one answers
`fail`, as a follower mostly does. A change of members that is already committed is `ok`.
"""
import os
import socket
import sys
import time

from client import LINES_PORT, Refused, connections, receive, send

TIMEOUT_SECONDS = 5
PAUSE_SECONDS = 1


def ask(host: str, request: str) -> str:
    """Returns the outcome."""
    try:
        answer = receive(send(host, LINES_PORT, request + "\n"))
    except Refused as error:
        answer = f"fail {error}"
    except OSError as error:
        connections.clear()
        answer = f"info {error!r}"
    if not answer.startswith("ok"):
        print(f"{host} answers '{request}' with: {answer}", flush=True)
    return answer.partition(" ")[0]


def ready(members: list[str]) -> bool:
    if all(ask(host, "read") == "ok" for host in members):
        return True
    time.sleep(PAUSE_SECONDS)
    return False


def operate(verb: str, target: str, members: list[str]) -> bool:
    """A node may only be stopped, or left running, once it is known whether it is a member."""
    must_succeed = verb == "join"
    while True:
        for host in [target] if verb == "snapshot" else members:
            if (outcome := ask(host, f"{verb} {target.removeprefix('n')}")) == "ok":
                return True
            must_succeed |= verb == "leave" and outcome == "info"
        if not must_succeed:
            return False
        time.sleep(PAUSE_SECONDS)


socket.setdefaulttimeout(TIMEOUT_SECONDS)
hosts = os.environ["OCTO_MEMBERS"].split()
sys.exit(not (ready(hosts) if sys.argv[1] == "ready" else operate(sys.argv[1], os.environ["OCTO_TARGET"], hosts)))
