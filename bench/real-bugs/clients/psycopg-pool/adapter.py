"""The workload `register` on one ConnectionPool. The time limit is that of the wait for a connection."""
from typing import Any

import operations  # type: ignore[import]
import psycopg_pool  # type: ignore[import]

CONNECTIONS = 2
READ = "SELECT (SELECT value FROM registers WHERE key = %s)"
WRITE = "INSERT INTO registers VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
CAS = "UPDATE registers SET value = %s WHERE key = %s AND value = %s"


class Adapter:
    def __init__(self, node: str) -> None:
        self.pool = psycopg_pool.ConnectionPool(f"host={node} dbname=postgres sslmode=disable gssencmode=disable",
                                                min_size=CONNECTIONS)

    def __call__(self, op: dict[str, Any]) -> object:
        key, value = op["key"], op["value"]
        with self.pool.connection(timeout=op["timeout_ms"] / 1000) as connection:
            if op["f"] == "read":
                return connection.execute(READ, [key]).fetchone()[0]
            if op["f"] == "write":
                connection.execute(WRITE, [key, value])
            elif connection.execute(CAS, [value[1], key, value[0]]).rowcount == 0:
                raise operations.NoEffect("the value differs")
        return None


operations.serve(Adapter)
