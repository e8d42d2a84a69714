"""The workload `register` on PostgreSQL. A register is a row, and each operation is one transaction."""
import time
from typing import Any

import psycopg2  # type: ignore[import]

from answers import TIMEOUT_SECONDS, Operation, Refused, serve

STATEMENTS = {
    "read": "SELECT value FROM registers WHERE key = %(key)s",
    "write": "INSERT INTO registers VALUES (%(key)s, %(new)s) ON CONFLICT (key) DO UPDATE SET value = %(new)s",
    "cas": "UPDATE registers SET value = %(new)s WHERE key = %(key)s AND value = %(old)s",
    "delete": "DELETE FROM registers WHERE key = %(key)s",
}
connection: Any = None


def connect(host: str) -> Any:
    try:
        new = psycopg2.connect(host=host, user="postgres", sslmode="disable", gssencmode="disable",
                               connect_timeout=TIMEOUT_SECONDS, tcp_user_timeout=TIMEOUT_SECONDS * 1000)
    except psycopg2.Error as error:
        time.sleep(0.1)  # A server that recovers starts a process to refuse each connection.
        raise Refused(str(error)) from error
    new.autocommit = True
    return new


def perform(op: Operation) -> object:
    global connection
    if connection is None or connection.closed:
        connection = connect(op["node"])
    old, new = op["value"] if op["f"] == "cas" else (None, op.get("value"))
    with connection.cursor() as cursor:
        cursor.execute(STATEMENTS[op["f"]], {"key": op["key"], "old": old, "new": new})
        if cursor.rowcount > 1:
            print(f"octo: violated primary-key a key has several rows; key {op['key']}", flush=True)
        if op["f"] == "read":
            return cursor.fetchone()[0] if cursor.rowcount else None
        if op["f"] == "cas" and not cursor.rowcount:
            raise Refused("the value differs")
    return op.get("value")


serve(perform)
