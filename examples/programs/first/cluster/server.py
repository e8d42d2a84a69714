"""A tiny replicated set of numbers, with Raft's elections. EDIT: replace it by your server, in octo.yaml.

The data maps each number, and the ID of each member, to whether it is present. Its version is the term and the index
of its latest change. The leader sends a follower the changes that it lacks, or else a snapshot of all the data.
Clients use TCP, and peers UDP. An error of the disk ends the process, and Octo starts another.
"""
from __future__ import annotations

import contextlib
import functools
import json
import os
import random
import select
import socket
import time
from typing import Any

PORT, HEARTBEAT, LOG_ENTRIES = 7000, 0.2, int(os.environ["LOG_ENTRIES"])
address_of = functools.cache(socket.gethostbyname)


def host_of(member: str) -> str:
    return member.partition("/")[0]


def reply(client: socket.socket, **message: object) -> None:
    with client, contextlib.suppress(OSError):
        client.sendall(json.dumps(message).encode() + b"\n")


class Node:
    def __init__(self) -> None:
        joins = os.environ["OCTO_JOINS"] == "1"  # A node that has lost its disk must not return under its old ID.
        self.id = f"{socket.gethostname()}/{random.randrange(1, 10**9) if joins else 0}"
        self.term, self.vote, self.version = 0, "", [0, 0]
        self.data = {} if joins else {f"{host}/0": True for host in os.environ["OCTO_MEMBERS"].split()}
        if os.path.exists("state"):
            with open("state") as file:
                self.id, self.term, self.vote, self.version, self.data = json.load(file)
        self.folder = os.open(".", os.O_RDONLY)
        self.save()  # The previous process may have died before its last sync.
        self.forget_leader()
        self.postpone_election()

    def save(self) -> None:
        with open("state.new", "w") as file:
            file.write(json.dumps([self.id, self.term, self.vote, self.version, self.data]))
            file.flush()
            os.fsync(file)
        os.rename("state.new", "state")
        os.fsync(self.folder)

    def members(self) -> set[str]:
        return {key for key, present in self.data.items() if present and "/" in key}

    def numbers(self) -> list[int]:
        return [int(key) for key, present in self.data.items() if present and "/" not in key]

    def is_majority(self, nodes: set[str]) -> bool:
        return 2 * len(self.members() & {self.id, *nodes}) > len(self.members())

    def send(self, to: str, kind: str, **more: object) -> None:
        message = {"from": self.id, "to": to, "kind": kind, "term": self.term, "version": self.version, **more}
        with contextlib.suppress(OSError):
            peers.sendto(json.dumps(message).encode(), (address_of(host_of(to)), PORT))

    # Elections

    def forget_leader(self) -> None:
        self.leader = ""
        self.voters: set[str] = set()
        self.log: list[tuple[str, bool]] = []  # This and the next two are a leader's.
        self.acknowledged: dict[str, list[int]] = {}
        self.waiting: list[tuple[list[int], socket.socket, object]] = []

    def postpone_election(self) -> None:
        self.deadline = time.monotonic() + random.uniform(4, 8) * HEARTBEAT

    def campaign(self) -> None:
        self.postpone_election()
        if self.id in self.members():
            self.term, self.vote = self.term + 1, self.id
            self.save()
            self.forget_leader()
            self.voters = {self.id}
            for member in sorted(self.members() - {self.id}):
                self.send(member, "campaign")

    def receive(self, message: dict[str, Any]) -> None:
        sender, kind, version = message["from"], message["kind"], message["version"]
        if message["to"] != self.id:
            return
        if message["term"] > self.term:
            self.term, self.vote = message["term"], ""
            self.save()
            self.forget_leader()
            if kind == "ack":  # This node has been deposed.
                self.postpone_election()
        if message["term"] < self.term:
            self.send(sender, "ack")  # It learns the new term.
        elif kind == "campaign" and self.vote in ("", sender) and version >= self.version:
            self.vote = sender
            self.save()
            self.postpone_election()
            self.send(sender, "vote")
        elif kind == "vote" and self.voters and not self.leader:
            self.voters.add(sender)
            if self.is_majority(self.voters):
                print(self.id, "is the leader", flush=True)
                self.leader = self.id
                self.barrier = self.change()  # The members may change again once this version is committed.
        elif kind == "append":
            self.follow(message)
        elif kind == "ack" and self.leader == self.id:
            self.acknowledged[sender] = max(version, self.acknowledged.get(sender, version))
            while self.waiting and self.is_committed(self.waiting[0][0]):
                _, client, value = self.waiting.pop(0)
                reply(client, value=value)

    # Replication

    def follow(self, message: dict[str, Any]) -> None:
        self.leader = message["from"]
        self.postpone_election()
        if message["version"] > self.version:
            self.version = message["version"]
            self.data = message["snapshot"] if "snapshot" in message else self.data | message["changes"]
            self.save()  # Without this line, Octo finds lost writes.
        self.send(self.leader, "ack")

    def change(self, key: str = "", present: bool = False) -> list[int]:
        """Returns the new version. What has been removed stays so, in case an old request arrives late."""
        self.data[key] = present and self.data.get(key, True)
        self.version = [self.term, self.version[1] + 1]
        self.log = [*self.log, (key, self.data[key])][-LOG_ENTRIES:]
        self.save()
        self.replicate()
        return self.version

    def replicate(self) -> None:
        self.deadline = time.monotonic() + HEARTBEAT
        for member in sorted(self.members() - {self.id}):
            term, index = self.acknowledged.get(member, [0, 0])
            known = len(self.log) - (self.version[1] - index)
            if term == self.term and known >= 0:
                self.send(member, "append", changes=dict(self.log[known:]))
            else:
                self.send(member, "append", snapshot=self.data)

    def is_committed(self, version: list[int]) -> bool:
        return self.is_majority({member for member, own in self.acknowledged.items() if own >= version})

    # Clients

    def serve(self, client: socket.socket, function: str, value: object) -> None:
        changes_members = function in ("join", "leave")
        if function == "local":
            reply(client, value=self.numbers())
        elif function == "status":
            reply(client, value={"id": self.id, "leader": self.leader})
        elif function == "snapshot":
            self.log = []
            reply(client, value=None)
        elif function == "transfer":
            self.campaign()
            reply(client, value=None)
        elif self.leader != self.id or changes_members and (value == self.id or not self.is_committed(self.barrier)):
            reply(client, leader=host_of(self.leader))
        else:  # A read is an empty change, which shows that this node still leads.
            version = self.change() if function == "read" else self.change(str(value), function in ("add", "join"))
            self.barrier = version if changes_members else self.barrier
            self.waiting = [*self.waiting[-99:], (version, client, self.numbers() if function == "read" else None)]


node = Node()
peers = socket.socket(type=socket.SOCK_DGRAM)
peers.bind(("0.0.0.0", PORT))
listener = socket.create_server(("0.0.0.0", PORT))
while True:
    readable = select.select([peers, listener], [], [], max(0, node.deadline - time.monotonic()))[0]
    if peers in readable:
        node.receive(json.loads(peers.recv(65536)))
    if time.monotonic() >= node.deadline:
        node.replicate() if node.leader == node.id else node.campaign()
    if listener in readable:
        try:
            client = listener.accept()[0]
            client.settimeout(HEARTBEAT)
            with client.makefile() as lines:
                request = json.loads(lines.readline())
        except (OSError, ValueError):
            continue  # The connection has failed.
        node.serve(client, *request)
