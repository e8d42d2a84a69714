"""A set in a JetStream stream: the element N is a message with the subject set.N."""
import json
import os
import sys

from protocol import ApiError, Connection, Refused, monitor

MESSAGE_BYTES = int(os.environ["MESSAGE_BYTES"])
PADDING = os.urandom(MESSAGE_BYTES // 2 + 500).hex()  # It is random, because the Raft log compresses large messages.
connections: dict[str, Connection] = {}


def add(server: Connection, element: int) -> None:
    body = PADDING[:MESSAGE_BYTES + element % 1000]  # The sizes differ, so that `local` says more.
    server.request(f"set.{element}", body, f"Nats-Msg-Id: {element}\r\n")


def remove(server: Connection, element: int) -> None:
    try:
        message = server.api("STREAM.MSG.GET.set", last_by_subj=f"set.{element}")["message"]
    except ApiError as error:
        raise Refused(repr(error)) from error
    server.api("STREAM.MSG.DELETE.set", seq=message["seq"], no_erase=True)


def consume(server: Connection) -> list[str]:
    """Returns the subjects of all messages, from a new consumer on any replica."""
    config = {"ack_policy": "none", "headers_only": True, "mem_storage": True, "inactive_threshold": 2 * 10**9}
    name = server.api("CONSUMER.CREATE.set", stream_name="set", config=config)["name"]
    server.send(f"$JS.API.CONSUMER.MSG.NEXT.set.{name}", json.dumps({"batch": 100000, "no_wait": True}))
    subjects = []
    while True:
        words, content = server.receive(name)
        if words[1].startswith("set."):
            subjects.append(words[1])
            if words[3].endswith(".0"):  # The subject for the acknowledgement ends with the number of pending messages.
                return subjects
        elif content.startswith((b"NATS/1.0 404", b"NATS/1.0 408")):  # There are no more messages.
            return subjects
        else:
            raise ApiError(content)


def read(server: Connection) -> list[int]:
    if os.environ["READ"] == "consumer":
        subjects = consume(server)
    else:
        info = server.api("STREAM.INFO.set", subjects_filter=">")
        if not info["cluster"].get("leader"):  # Any replica answers if there is no leader.
            raise Refused("no leader")
        subjects = [subject for subject, count in info["state"].get("subjects", {}).items() for _ in range(count)]
    return [int(subject.removeprefix("set.")) for subject in subjects]


def local(host: str) -> str:
    """A client cannot choose the replica that it reads, so this is the summary on the monitoring port."""
    for account in monitor(host, "jsz?acc=APP&streams=true").get("account_details", []):
        for stream in account.get("stream_detail", []):
            return " ".join(f"{key}={stream['state'][key]}" for key in ("messages", "bytes", "first_seq", "last_seq"))
    raise Refused("this server has no replica")


def perform(function: str, element: int, host: str) -> object:
    if function == "local":
        return local(host)
    if host not in connections:
        connections[host] = Connection(host)
    try:
        if function == "read":
            return read(connections[host])
        (add if function == "add" else remove)(connections[host], element)
        return None
    except OSError:
        del connections[host]
        raise


for op in map(json.loads, sys.stdin):
    try:
        answer = {"type": "ok", "value": perform(op["f"], op["value"], op["node"])}
    except Refused as refusal:
        answer = {"type": "fail", "error": str(refusal)}
    except Exception as failure:
        answer = {"type": "info", "error": repr(failure)}
    print(json.dumps(answer), flush=True)
