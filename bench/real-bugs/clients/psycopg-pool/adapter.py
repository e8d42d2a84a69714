"""The workload `register` on one ConnectionPool. During each operation, other threads select unique numbers."""
import concurrent.futures
import itertools
import sys
from typing import Any

import operations  # type: ignore[import]
import psycopg_pool  # type: ignore[import]

OTHER_THREADS = 3
CONNECTIONS = 2
READ = "SELECT (SELECT value FROM registers WHERE key = %s)"
WRITE = "INSERT INTO registers VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
CAS = "UPDATE registers SET value = %s WHERE key = %s AND value = %s"


class Adapter:
    def __init__(self, node: str) -> None:
        self.pool = psycopg_pool.ConnectionPool(f"host={node} dbname=postgres sslmode=disable gssencmode=disable",
                                                min_size=CONNECTIONS)
        self.threads = concurrent.futures.ThreadPoolExecutor(OTHER_THREADS)
        self.numbers = itertools.count()

    def echo(self, number: int) -> None:
        try:
            with self.pool.connection() as connection:
                row = connection.execute("SELECT %s", [number]).fetchone()
                if row != (number,):
                    sys.stderr.write(f"octo: violated wrong-reply SELECT {number} returns {row}\n")
        except Exception as error:
            sys.stderr.write(f"{error!r}\n")

    def perform(self, op: dict[str, Any]) -> object:
        key, value = op["key"], op["value"]
        with self.pool.connection() as connection:
            if op["f"] == "read":
                return connection.execute(READ, [key]).fetchone()[0]
            if op["f"] == "write":
                connection.execute(WRITE, [key, value])
            elif connection.execute(CAS, [value[1], key, value[0]]).rowcount == 0:
                raise operations.NoEffect("the value differs")
        return None

    def __call__(self, op: dict[str, Any]) -> object:
        others = [self.threads.submit(self.echo, next(self.numbers)) for _ in range(OTHER_THREADS)]
        try:
            return self.perform(op)
        finally:
            concurrent.futures.wait(others)


operations.serve(Adapter)
