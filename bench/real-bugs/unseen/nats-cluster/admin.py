"""The operator's commands."""
import itertools
import os
import sys
import time
from collections.abc import Callable

from protocol import ApiError, Connection, Refused, monitor

command, target = sys.argv[1], os.environ.get("OCTO_TARGET", "")
members = os.environ.get("OCTO_MEMBERS", "").split()


def retry(attempt: Callable[[str], bool]) -> None:
    """Tries each member in turn, until `attempt` returns true."""
    for host in itertools.cycle(members):
        try:
            if attempt(host):
                return
        except (OSError, LookupError, ValueError, ApiError, Refused) as error:
            print(host, repr(error), flush=True)
        time.sleep(0.5)


def target_names(host: str) -> list[str]:
    """Returns the target's name if it is a member of the meta group, whose leader `host` has to be."""
    group = monitor(host, "jsz")["meta_cluster"]
    if not group["leader"].startswith(f"{host}-"):
        raise Refused("not the meta leader")
    names = [group["leader"]] + [peer["name"] for peer in group["replicas"]]
    if not all(name.startswith("n") for name in names):
        raise Refused("the name of a member is not known yet")
    return [name for name in names if name.startswith(f"{target}-")]


def replicas_are_current(host: str) -> bool:
    group = Connection(host).api("STREAM.INFO.set")["cluster"]
    return bool(group["leader"]) and all(peer["current"] for peer in group["replicas"])


def remove_target(host: str) -> bool:
    names = target_names(host)
    if names and host == target:
        Connection(host, "admin").api("META.LEADER.STEPDOWN")
    elif names:
        Connection(host, "admin").api("SERVER.REMOVE", peer=names[0])
    return not names


if command == "create":
    Connection("n1").api("STREAM.CREATE.set", name="set", subjects=["set.*"], storage="file", num_replicas=3)
elif command == "ready":
    for member in members:
        if (health := monitor(member, "healthz"))["status"] != "ok":
            sys.exit(f"{member} is not healthy: {health.get('error')}")
elif command == "transfer":
    Connection(target).api("STREAM.LEADER.STEPDOWN.set")
elif command == "join":  # A new server joins by itself, and gets a replica if the stream lacks one.
    retry(lambda host: bool(target_names(host)))
else:
    retry(replicas_are_current)
    retry(remove_target)
