"""Serves each client of driver.c in a thread with its own connection."""
import sys
import threading
from typing import Any, TextIO

import transaction  # type: ignore[import]
import ZODB  # type: ignore[import]
from persistent.mapping import PersistentMapping  # type: ignore[import]

db: Any = None
connections: dict[int, Any] = {}


def transact(root: Any, verb: str, words: list[str]) -> str:
    if verb == "read":
        return " ".join(["ok", *(f"{key} {item['value']}" for key, item in root.items() if item["value"] != "-")])
    for key, value in zip(words[::2], words[1::2]):
        if key not in root:
            root[key] = PersistentMapping()
        root[key]["value"] = value
    return "saved"


def handle(client: int, verb: str, *words: str) -> str:
    global db
    if verb == "open":
        db = ZODB.DB("store.fs")
    elif verb == "compact":
        db.pack()
    elif verb == "close":
        while connections:
            connections.popitem()[1].close()
        db.close()
    else:
        if client not in connections:
            connections[client] = db.open(transaction.TransactionManager())
        connection = connections[client]  # Its manager begins, commits or aborts, and retries after conflicts.
        return str(connection.transaction_manager.run(lambda: transact(connection.root(), verb, list(words)), 100))
    return "ok"


def serve(client: int, requests: TextIO, answers: TextIO) -> None:
    for line in requests:
        try:
            answer = handle(client, *line.split())
        except Exception as error:
            answer = f"error {type(error).__name__}: {error}"
        print(answer.replace("\n", " "), file=answers, flush=True)


for other in range(1, int(sys.argv[1])):
    threading.Thread(target=serve, args=(other, open(2 * other + 1), open(2 * other + 2, "w"))).start()
serve(0, sys.stdin, sys.stdout)
