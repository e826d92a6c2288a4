"""The workloads list-append and bank. Each operation is one transaction."""

import json
import os
import sys

import psycopg2
from psycopg2.extensions import TransactionRollbackError, cursor

APPEND = """insert into lists values (%s, array[%s])
            on conflict (key) do update set items = lists.items || excluded.items"""


def run_step(sql: cursor, what: str, key: str, value: object) -> list:
    if what == "append":
        sql.execute(APPEND, (key, value))
        return [what, key, value]
    sql.execute("select items from lists where key = %s", (key,))
    return [what, key, sql.fetchone()[0] if sql.rowcount else []]


def execute(sql: cursor, function: str, arguments: list) -> list:
    match os.environ["WORKLOAD"], function, arguments:
        case "list-append", "txn", steps:
            return [run_step(sql, *step) for step in steps]
        case "bank", "read", []:
            sql.execute("select * from accounts where id <= %s order by id", (os.environ["KEYS"],))
            return [sql.fetchall()]
        case "bank", "transfer", [source, target, amount]:
            sql.executemany("update accounts set balance = balance + %s where id = %s",
                            [(-amount, source), (amount, target)])
            return []
    sys.exit("this client has only the workloads list-append and bank")


connection = None
for request in map(json.loads, sys.stdin):
    outcome = "fail"  # until the commit is sent
    try:
        if connection is None or connection.closed:
            connection = psycopg2.connect(host=os.environ["HOST"], user="postgres")
        with connection:
            results = execute(connection.cursor(), request["function"], request["arguments"])
            outcome = "unknown"
        answer = {"type": "ok", "results": results}
    except psycopg2.Error as error:
        is_undone = isinstance(error, TransactionRollbackError)
        answer = {"type": "fail" if is_undone else outcome, "note": str(error).split("\n")[0]}
    print(json.dumps(answer), flush=True)
