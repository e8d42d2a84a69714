"""Performs Octo's operations on a store, here SQLite. It gets one line of JSON for each, and answers with one:

    {"f":"put","key":"k1","value":"a"}                {"type":"ok"}
    {"f":"get","key":"k1"}                            {"type":"ok","value":"a"}, or the value null
    {"f":"delete","key":"k1"}                         {"type":"ok"}
    {"f":"batch","value":[["k1","b"],["k2",null]]}    {"type":"ok"}; it is atomic, and null deletes
    {"f":"scan"}                                      {"type":"ok","value":[["k1","b"]]}
"""
from __future__ import annotations

import json
import sqlite3
import sys
from typing import Any

# EDIT: open your store in the working directory, with its safest settings.
db = sqlite3.connect("store.db")
db.execute("PRAGMA synchronous = EXTRA")  # With OFF, Octo finds lost writes.
db.execute("CREATE TABLE IF NOT EXISTS pairs (key TEXT PRIMARY KEY, value TEXT)")


def perform(op: dict[str, Any]) -> object:
    """EDIT: call your store. A write has to be durable when this returns."""
    if op["f"] == "get":
        row = db.execute("SELECT value FROM pairs WHERE key = ?", [op["key"]]).fetchone()
        return row[0] if row else None
    if op["f"] == "scan":
        return db.execute("SELECT key, value FROM pairs").fetchall()
    with db:  # A put or a delete is a batch of one.
        for key, value in op["value"] if op["f"] == "batch" else [(op["key"], op.get("value"))]:
            db.execute("DELETE FROM pairs WHERE key = ?", [key])
            if value is not None:
                db.execute("INSERT INTO pairs VALUES (?, ?)", [key, value])
    return None


for line in sys.stdin:
    try:
        print(json.dumps({"type": "ok", "value": perform(json.loads(line))}), flush=True)
    except Exception as error:
        print(json.dumps({"type": "info", "error": repr(error)}), flush=True)  # The outcome is unknown.
        raise  # After an error of the disk, Octo opens the store again. EDIT: remove this if yours may go on.
db.close()  # EDIT: the end of the input asks for an orderly close.
