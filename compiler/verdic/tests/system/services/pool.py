"""Threads that share a pool of connections, and run the statements that `sessions.rs` gives them.

The arguments are a connection string, the size of the pool and the number of threads. Each line of the input
is a request in JSON, and gets one line of output at once.
"""

import json
import logging
import sys
from concurrent.futures import Future, ThreadPoolExecutor

from psycopg import Connection, Error
from psycopg_pool import ConnectionPool

CONNECTION_FAILURE = "08006"
IN_FAILED_TRANSACTION = "25P02"
# No request for a connection gives up while a test runs.
TIMEOUT_SECONDS = 86_400


def execute(connection: Connection, sql: str) -> object:
    """Returns the rows, or the SQLSTATE of the error."""
    try:
        cursor = connection.execute(sql, prepare=False)
    except Error as error:
        if connection.broken:
            return {"Ok": []} if sql == "ROLLBACK" else {"Err": CONNECTION_FAILURE}
        return {"Err": error.sqlstate}

    if sql == "COMMIT" and cursor.statusmessage == "ROLLBACK":
        return {"Err": IN_FAILED_TRANSACTION}
    return {"Ok": cursor.fetchall() if cursor.description else []}


class Session:
    def __init__(self, pool: ConnectionPool) -> None:
        self.pool = pool
        self.thread = ThreadPoolExecutor(max_workers=1)
        self.answer: Future[object] = Future()
        # The connection of its transaction, and then that of a single statement, each with its backend.
        self.held: list[tuple[Connection, int]] = []
        self.is_asking = False

    def run(self, sql: str, is_single: bool) -> object:
        if is_single or sql == "BEGIN":
            self.is_asking = True
            connection = self.pool.getconn()
            self.held.append((connection, connection.info.backend_pid))
            self.is_asking = False

        answer = execute(self.held[-1][0], sql)
        if is_single or sql in ("COMMIT", "ROLLBACK"):
            self.pool.putconn(self.held.pop()[0])
        return answer

    def place(self, sessions: list["Session"]) -> object:
        if not self.is_asking:
            last = self.held[-1:]
            return {"Backend": last[0][1]} if last else "Outside"

        # A thread also queues while the pool replaces a lost connection, but that wait ends by itself.
        are_all_taken = sum(len(session.held) for session in sessions) == self.pool.max_size
        asking = sum(session.is_asking for session in sessions)
        have_all_queued = asking == self.pool.get_stats()["requests_waiting"]
        return "Queued" if are_all_taken and have_all_queued and self.is_asking else "Outside"


def serve(sessions: list[Session]) -> None:
    for line in sys.stdin:
        request, index, *arguments = json.loads(line)
        session = sessions[index]
        reply = None
        if request == "send":
            session.answer = session.thread.submit(session.run, *arguments)
        elif request == "place":
            reply = session.place(sessions)
        elif session.answer.done():
            reply = session.answer.result()
        print(json.dumps(reply), flush=True)


def main() -> None:
    address, size, threads = sys.argv[1:]
    # The pool warns about every lost connection.
    logging.disable(logging.WARNING)
    options = {"autocommit": True}
    with ConnectionPool(address, min_size=int(size), timeout=TIMEOUT_SECONDS, kwargs=options) as pool:
        serve([Session(pool) for _ in range(int(threads))])


if __name__ == "__main__":
    main()
