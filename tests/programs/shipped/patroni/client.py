"""The workload `set` on a table of PostgreSQL. With --create, it creates the table on whichever node is the primary."""
import json
import sys

import psycopg2


def connect(**where):
    connection = psycopg2.connect(dbname="postgres", sslmode="disable", gssencmode="disable", **where)
    connection.autocommit = True
    return connection.cursor()


if "--create" in sys.argv:
    connect(host="n1,n2,n3", target_session_attrs="primary").execute("CREATE TABLE IF NOT EXISTS elements (n integer)")
    sys.exit()
cursor = None
for op in map(json.loads, sys.stdin):
    try:
        if cursor is None or cursor.connection.closed:
            cursor = connect(host=op["node"])
        cursor.execute("INSERT INTO elements VALUES (%(value)s) RETURNING n" if op["f"] == "add" else
                       "SELECT n FROM elements", op)
        answer = {"type": "ok", "value": [n for n, in cursor]}
    except psycopg2.errors.ReadOnlySqlTransaction:
        answer = {"type": "fail", "error": "this node is a replica"}
    except psycopg2.Error as error:  # The row may have been committed.
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
