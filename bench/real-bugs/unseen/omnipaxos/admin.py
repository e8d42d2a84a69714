"""An operator's commands for main.rs: ready, snapshot, transfer, join or leave."""
import os
import socket
import sys
import time

from client import LINES_PORT, Refused, connections, receive, send

HOSTS_MAX = 10  # A server's ID modulo this is the number of its host.


def ask(host: str, *request: object) -> list[int]:
    answer = receive(send(host, LINES_PORT, " ".join(map(str, request)) + "\n"))
    outcome, *words = answer.split()
    if outcome != "ok":
        raise OSError(f"{host} answers: {answer}")
    return list(map(int, words))


def members_change(verb: str, target: str, helper: str) -> bool:
    """Returns whether a working configuration has the change. Otherwise, proposes the next one."""
    configuration, *members = ask(helper, "members")
    wanted = {member for member in members if f"n{member % HOSTS_MAX}" != target}
    if verb == "join":
        # The target keeps the first ID that it gets. The library's memory grows with the highest ID.
        wanted.update(ask(target, "id", HOSTS_MAX * configuration + int(target.removeprefix("n"))))
    if wanted == set(members):
        return True
    ask(helper, "reconfigure", configuration + 1, *sorted(wanted))
    return False


def main(verb: str, target: str, hosts: list[str]) -> None:
    if verb == "ready":
        time.sleep(0.5)  # Fewer attempts make a run cheaper.
        for host in hosts:
            ask(host, "read")
    elif verb in ("snapshot", "transfer"):
        ask(target, verb)
    else:
        while True:
            for helper in sorted(set(hosts) - {target}):
                try:
                    if members_change(verb, target, helper):
                        return
                except (OSError, Refused) as error:
                    connections.clear()
                    print(repr(error), flush=True)
                time.sleep(0.5)


socket.setdefaulttimeout(3)
try:
    main(sys.argv[1], os.environ.get("OCTO_TARGET", ""), os.environ["OCTO_MEMBERS"].split())
except (OSError, Refused) as failure:
    sys.exit(repr(failure))
