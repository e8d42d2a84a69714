"""usage: sqlite_store.py [goes-on]"""
import sqlite3
import sys
from typing import Any

from serve import serve

db = sqlite3.connect("store.db")
db.executescript("PRAGMA synchronous = EXTRA; CREATE TABLE IF NOT EXISTS items (key PRIMARY KEY, value)")


def perform(function: str, key: Any, value: Any) -> Any:
    if function == "get":
        return next((row[0] for row in db.execute("SELECT value FROM items WHERE key = ?", [key]).fetchall()), None)
    if function in ("scan", "compact"):
        return db.execute("SELECT * FROM items" if function == "scan" else "VACUUM").fetchall()
    with db:
        for key, value in value if function == "batch" else [(key, value)]:
            db.execute("DELETE FROM items WHERE key = ?", [key])
            db.execute("INSERT INTO items SELECT ?1, ?2 WHERE ?2 IS NOT NULL", [key, value])


# A connection may have wrong pages in its cache after a sync of the journal has failed.
serve(perform, goes_on="goes-on" in sys.argv)
db.close()
