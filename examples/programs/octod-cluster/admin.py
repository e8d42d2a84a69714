"""Checks that all members are ready, or adds or removes $OCTO_TARGET. It repeats a change until the outcome is known."""
import itertools
import os
import re
import socket
import sys
import time

from client import call

command, target, members = sys.argv[1], os.environ.get("OCTO_TARGET", ""), os.environ["OCTO_MEMBERS"].split()
others = [member for member in members if member != target]


def id_of(host: str) -> str:
    """A host gets a new ID each time that it joins. The operator notes it in a file."""
    if not os.path.exists(f"id-{host}"):
        return {"n1": "1", "n2": "2", "n3": "3"}.get(host, "")
    with open(f"id-{host}") as file:
        return file.read()


def ask(host: str, line: str) -> str:
    try:
        with socket.create_connection((host, 7022), timeout=10) as peer, peer.makefile() as output:
            peer.sendall(line.encode() + b"\n")
            text = output.read()
    except OSError as error:
        text = repr(error)
    print(f"{host}: {text}".rstrip(), flush=True)
    return text


def change(helper: str, words: str) -> bool:
    """'no such member' means that the change has been made before."""
    return bool(re.search("done|no such member", ask(helper, f"octoctl members data {words}")))


def join() -> None:
    promoted = ""
    for helper in itertools.cycle(others):
        text = ask(helper, f"sed -n 's/^{target} \\(octo-public\\)/\\1/p' $OCTO_FILES/keys.txt >/tmp/key.pub; "
                           f"octoctl members data add {target}:7000 /tmp/key.pub")
        added = re.search(r"node (\d+) (is a learner|has that key)", text)
        if added and added[1] == promoted and added[2] == "has that key":
            with open(f"id-{target}", "w") as file:
                file.write(promoted)
            return
        if added and added[1] != id_of(target):  # A deposed leader may still know the old ID.
            peers = " ".join(f"{id_of(host)}:{host}" for host in others)
            ask(target, f"sh $OCTO_FILES/init.sh {added[1]} {added[1]}:{target} {peers}")
            promoted = added[1] if change(helper, f"promote {added[1]}") else ""
        time.sleep(0 if promoted and added else 1)


def leave() -> None:
    for helper in itertools.cycle(others):
        if change(helper, f"remove {id_of(target)}"):
            return
        time.sleep(1)


if command == "ready":
    for member in members:
        if call(member, "ROLE")[0] != "master":
            sys.exit(f"{member} is not ready")
else:
    join() if command == "join" else leave()
