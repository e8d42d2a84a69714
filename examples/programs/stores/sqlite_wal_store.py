"""SQLite in WAL mode, with a thread and a connection for each of four callers."""
from __future__ import annotations

import json
import queue
import sqlite3
import sys
import threading
import time
from typing import Any

operations: queue.SimpleQueue[str] = queue.SimpleQueue()
output = threading.Lock()


def connect() -> sqlite3.Connection:
    db = sqlite3.connect("store.db", isolation_level="IMMEDIATE", check_same_thread=False)
    db.executescript("""PRAGMA synchronous = FULL; PRAGMA journal_mode = WAL;
        CREATE TABLE IF NOT EXISTS items (key PRIMARY KEY, value)""")
    return db


def perform(db: sqlite3.Connection, op: dict[str, Any]) -> Any:
    deadline = time.monotonic() + op["timeout_ms"] / 1000
    db.set_progress_handler(None, 0)
    db.execute(f"PRAGMA busy_timeout = {op['timeout_ms']}")
    db.set_progress_handler(lambda: time.monotonic() > deadline, 100)
    if op["f"] == "get":
        return next((row[0] for row in db.execute("SELECT value FROM items WHERE key = ?", [op["key"]]).fetchall()), None)
    if op["f"] in ("scan", "compact"):
        return db.execute("SELECT * FROM items" if op["f"] == "scan" else "PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
    with db:
        for key, value in op["value"] if op["f"] == "batch" else [(op["key"], op.get("value"))]:
            db.execute("DELETE FROM items WHERE key = ?", [key])
            db.execute("INSERT INTO items SELECT ?1, ?2 WHERE ?2 IS NOT NULL", [key, value])


def serve(db: sqlite3.Connection) -> None:
    for op in map(json.loads, iter(operations.get, "")):
        try:
            answer = {"type": "ok", "value": perform(db, op)}
        except sqlite3.Error as error:
            answer = {"type": "info", "error": repr(error)}
        with output:
            print(json.dumps({"id": op["id"], **answer}), flush=True)
    db.close()


callers = [threading.Thread(target=serve, args=[connect()]) for _ in range(4)]
for caller in callers:
    caller.start()
for line in sys.stdin:
    operations.put(line)
for caller in callers:
    operations.put("")
