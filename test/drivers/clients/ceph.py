"""Ceph's own library as a client: `ceph.py USER KEY write PAUSE_MS ADDRESS...`, or `ceph.py USER KEY answer`.

../writer.ts and ../session.ts describe the output. KEY is `none` for a cluster without cephx.
"""

import json
import socket
import sys
import threading
import time

import rados

user, key, mode, *mode_arguments = sys.argv[1:]
printing = threading.Lock()


def report(*words):
    with printing:
        print(*words, flush=True)


def connect(address, seconds):
    """A session with this monitor. A monitor without a quorum opens none."""
    login = {"auth_client_required": "none"} if key == "none" else {"key": key}
    limits = {"client_mount_timeout": str(seconds), "rados_mon_op_timeout": str(seconds)}
    place = {"mon_host": address, "mon_host_override": address}
    cluster = rados.Rados(name=user, conf={"keyring": "/dev/null", "ms_async_op_threads": "1", **login, **limits, **place})
    try:
        cluster.connect()
    except rados.Error:
        cluster.shutdown()
        raise
    return cluster


def refuses(address, port):
    try:
        socket.create_connection((address, port), 1).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    return False


def command(cluster, prefix, **arguments):
    code, output, why = cluster.mon_command(json.dumps({"prefix": prefix, "format": "json", **arguments}), b"")
    if code != 0:
        raise rados.Error(why)
    return output


def write(pause_ms, *addresses):
    number = time.time_ns() // 1_000
    while True:
        for address in addresses:
            cluster = None
            try:
                # The library would wait for its timeout at each host that has no monitor.
                if refuses(address, 3300) and refuses(address, 6789):
                    raise rados.Error("no monitor listens")
                cluster = connect(address, 3)
                while True:
                    command(cluster, "config-key set", key=f"writer/{number}", val="x")
                    report(f"writer/{number}", time.time_ns() // 1_000_000)
                    number += 1
                    time.sleep(int(pause_ms) / 1000)
            except rados.Error:
                report("-", time.time_ns() // 1_000_000)
                if cluster:
                    cluster.shutdown()
                time.sleep(0.1)


def answer(number, verb, address, kib="0"):
    cluster = None
    try:
        cluster = connect(address, 5 if verb == "status" else 20)
        for i in range(int(kib) // 32):
            command(cluster, "config-key set", key=f"load/{i}", val=f"{time.time_ns():032}" * 1024)
        # Unlike quorum_status, this is a read of the cluster's data, for which the monitor needs a valid lease.
        command(cluster, "mon dump")
        output = command(cluster, "config-key ls" if verb == "keys" else "quorum_status")
        report(number, json.dumps(json.loads(output)))
    except rados.Error:
        report(number, "-")
    if cluster:
        cluster.shutdown()


if mode == "write":
    write(*mode_arguments)
for line in sys.stdin:
    threading.Thread(target=answer, args=line.split(), daemon=True).start()
