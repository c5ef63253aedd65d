"""An application that works only while it holds kazoo's lock in ZooKeeper. It exits when it loses its session.

It reads its connect string from the file in its argument, at the start and on SIGHUP. It answers HTTP on 127.0.0.1:8000,
with 503 unless it believes that it holds the lock:

/lock        the name of its lock's znode
/put/VALUE   stores a value
/values      all values
"""
import os
import signal
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from kazoo.client import KazooClient, KazooState


def servers():
    return Path(sys.argv[1]).read_text().strip()


def exit_if_lost(state):
    print(state, flush=True)
    if state == KazooState.LOST:
        os._exit(0)


def answer(command, value=None):
    if command == "lock":
        return lock.node
    if command == "put":
        client.ensure_path("/values/" + value)
        return value
    client.sync("/values")
    return "\n".join(client.get_children("/values"))


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if not (lock.is_acquired and client.connected):
            return self.send_error(503)
        text = answer(*self.path.split("/")[1:])
        self.send_response(200)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


forever = {"max_tries": -1, "max_delay": 1}
client = KazooClient(servers(), timeout=40, connection_retry=forever, command_retry=forever)
client.add_listener(exit_if_lost)
client.start(timeout=600)
signal.signal(signal.SIGHUP, lambda *_: client.set_hosts(servers()))
signal.signal(signal.SIGTERM, lambda *_: (client.stop(), os._exit(0)))
lock = client.Lock("/lock")
threading.Thread(target=client.retry, args=[lock.acquire], daemon=True).start()
ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
