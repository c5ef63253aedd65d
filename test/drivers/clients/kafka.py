"""The client of Kafka for tests. It shares no code with the plugin, and starts no JVM.

change PAUSE_MS ADDRESS...    changes the metadata, through the leader of any of these controllers
produce PAUSE_MS ADDRESS...   writes records with acks=all to a topic, through any of these brokers
answer                        answers the questions of `ANSWERS`, as ../session.ts describes
once ADDRESS COMMAND WORD...  runs one of `COMMANDS` on a test host, and prints its lines

The first two print what ../writer.ts describes. KAFKA_PEM names a file with a key, its certificate and the CA, for TLS.
KAFKA_LOGIN is USER:PASSWORD, for SASL's PLAIN. `once` uses /root/judge.pem and /root/judge.login instead, if they exist.
"""
import base64
import itertools
import json
import os
import socket
import struct
import sys
import threading
import time

CONTROLLER, BROKER = 9093, 9092
CLIENT_METRICS = 16
SET, DELETE = 0, 1
TOPIC, PARTITIONS = "load", 3
TOPIC_ALREADY_EXISTS = 36
PEM, LOGIN = os.environ.get("KAFKA_PEM"), os.environ.get("KAFKA_LOGIN")
FAILURES = (OSError, AssertionError, LookupError, struct.error)
CONNECT_S, BROKER_ANSWER_S, BROKER_MS = 1, 3, 2000

mode, *mode_arguments = sys.argv[1:]
if mode == "once":
    # It has no other node to try, so it waits longer.
    CONNECT_S, BROKER_ANSWER_S, BROKER_MS = 3, 8, 5000
    PEM = os.path.exists("/root/judge.pem") and "/root/judge.pem"
    LOGIN = os.path.exists("/root/judge.login") and open("/root/judge.login").read().strip()

if PEM:
    import ssl
    tls = ssl.create_default_context(cafile=PEM)
    tls.check_hostname = mode != "once"
    tls.load_cert_chain(PEM)

printing = threading.Lock()
idle = {}


def report(*words):
    with printing:
        print(*words, flush=True)


def pack(form, *values):
    return struct.pack(">" + form, *values)


def text(value):
    return pack("h", len(value)) + value.encode()


def array(items):
    return pack("i", len(items)) + b"".join(items)


def sized(data):
    return pack("i", len(data)) + data


def varint(value):
    value *= 2
    return bytes([value] if value < 128 else [value & 127 | 128, value >> 7])


class Answer:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, form):
        values = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return values if len(values) > 1 else values[0]

    def text(self):
        return self.take("%ds" % max(0, self.take("h"))).decode()

    def compact(self):
        return self.take("%ds" % max(0, self.take("B") - 1)).decode()

    def varint(self):
        value = shift = 0
        while True:
            byte = self.take("B")
            value, shift = value | (byte & 127) << shift, shift + 7
            if byte < 128:
                return value >> 1 ^ -(value & 1)

    def each(self):
        return range(self.take("i"))


def exchange(connection, key, version, body, flexible=False):
    connection.sendall(sized(pack("hhi", key, version, 1) + text("load") + bytes(flexible) + body))
    with connection.makefile("rb") as stream:
        return Answer(stream.read(struct.unpack(">i", stream.read(4))[0])[4 + flexible:])


def connect(address, port):
    connection = socket.create_connection((address, port), CONNECT_S)
    connection.settimeout(BROKER_ANSWER_S if port == BROKER else 3)
    if PEM:
        connection = tls.wrap_socket(connection, server_hostname=address)
    if LOGIN:
        assert exchange(connection, 17, 1, text("PLAIN")).take("h") == 0
        assert exchange(connection, 36, 0, sized(("\0" + LOGIN.replace(":", "\0", 1)).encode())).take("h") == 0
    return connection


def call(address, port, *request):
    """Connections are kept, because a TLS handshake costs a JVM more than many requests. One that fails is dropped."""
    kept = idle.setdefault((address, port), [])
    while True:
        try:
            connection, is_new = kept.pop(), False
        except IndexError:
            connection, is_new = connect(address, port), True
        try:
            answer = exchange(connection, *request)
        except FAILURES as failure:
            if is_new or isinstance(failure, TimeoutError):
                raise
            continue
        kept.append(connection)
        return answer


def first(work, addresses):
    for address in addresses:
        try:
            return work(address)
        except FAILURES as failure:
            last = failure
    raise last


# Controllers


def leader(address):
    """DescribeCluster v1: the address of the leader that this controller knows."""
    answer = call(address, CONTROLLER, 60, 1, b"\0\2\0", True)
    assert answer.take("ih")[1] == 0
    answer.compact(), answer.take("b"), answer.compact()
    node, hosts = answer.take("i"), {}
    for _ in range(answer.take("B") - 1):
        one = answer.take("i")
        hosts[one] = answer.compact()
        answer.take("i"), answer.compact(), answer.take("B")
    return hosts[node]


def quorum(at):
    """DescribeQuorum v2: the leader's id, the high watermark, the end of each voter's log, and the voters' ids."""
    answer = call(at, CONTROLLER, 55, 2, b"\2\x13__cluster_metadata\2" + bytes(7), True)
    assert answer.take("h") == 0
    answer.compact(), answer.take("B"), answer.compact()
    assert answer.take("Bih")[2] == 0
    answer.compact()
    node, _, committed, count = answer.take("iiqB")
    voters = [answer.take("i16sqqqB") for _ in range(count - 1)]
    ids = ["%d:%s" % (voter[0], base64.urlsafe_b64encode(voter[1]).decode().rstrip("=")) for voter in voters]
    return node, committed, {voter[0]: voter[2] for voter in voters}, ids


def put(at, key, name="interval.ms", value="1234", operation=SET):
    """IncrementalAlterConfigs v0: a subscription to client metrics is a record in the metadata log."""
    resource = pack("b", CLIENT_METRICS) + text(key) + array([text(name) + pack("b", operation) + text(value)])
    answer = call(at, CONTROLLER, 44, 0, array([resource]) + b"\0")
    assert answer.take("iih")[2] == 0, answer.text()


def present(address, keys):
    """DescribeConfigs v1: those of the keys that this controller has."""
    resources = [pack("b", CLIENT_METRICS) + text(key) + array([text("interval.ms")]) for key in keys]
    answer, found = call(address, CONTROLLER, 32, 1, array(resources) + b"\0"), []
    answer.take("i")
    for _ in answer.each():
        assert answer.take("h") == 0
        key = (answer.text(), answer.take("b"), answer.text())[2]
        for _ in answer.each():
            if (answer.text(), answer.text(), answer.take("bbbi"))[1] == "1234":
                found.append(key)
    return found


def wait(holds, seconds):
    deadline = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < deadline, "timeout"
        time.sleep(0.1)


def barrier(at):
    key = "barrier-%d" % time.time_ns()
    put(at, key)
    return key


def serves(address, node):
    """Fails unless this controller is a voter that gets a new record."""
    at = leader(address)
    assert int(node) in quorum(at)[2]
    barrier(at)
    leads, committed, voters, _ = quorum(at)
    wait(lambda: quorum(at)[2][int(node)] >= committed, 2)
    return {"leader": leads, "voters": list(voters)}


def changes(last, *addresses):
    """Those of the changes up to this number that the first of these controllers to answer has. It applies the log in order."""
    def read(address):
        key = barrier(leader(address))
        wait(lambda: present(address, [key]), 5)
        return present(address, ["change-%d" % number for number in range(int(last) + 1)])
    return first(read, addresses)


def load(address, kib):
    at = leader(address)
    for _ in range(int(kib) // 16):
        put(at, "load", "metrics", "%020d" % time.time_ns() * 800)


# Brokers


def partitions(address, topic):
    """Metadata v4: for each partition its leader's address or None, its replicas, and those that are in sync."""
    answer, brokers, found = call(address, BROKER, 3, 4, array([text(topic)]) + b"\0"), {}, {}
    answer.take("i")
    for _ in answer.each():
        node = answer.take("i")
        brokers[node] = answer.text()
        answer.take("i"), answer.text()
    answer.text(), answer.take("iih"), answer.text(), answer.take("b")
    for _ in answer.each():
        _, partition, node = answer.take("hii")
        replicas, in_sync = ({answer.take("i") for _ in answer.each()} for _ in range(2))
        found[partition] = brokers.get(node), replicas, in_sync
    return found


def leader_of(topic, partition, addresses):
    at = first(lambda address: partitions(address, topic), addresses)[partition][0]
    assert at, "the partition has no leader"
    return at


def synced(address):
    return [replicas == in_sync for _, replicas, in_sync in partitions(address, TOPIC).values()] == [True] * PARTITIONS


def create(address, topic=TOPIC, minimum=None, *ids):
    """CreateTopics v4. With a min.insync.replicas, it has one partition on these brokers. Otherwise the brokers' defaults apply."""
    layout = pack("ih", PARTITIONS, -1) + array([]) + array([])
    if minimum:
        replicas = pack("i", 0) + array([pack("i", int(node)) for node in ids])
        layout = pack("ih", -1, -1) + array([replicas]) + array([text("min.insync.replicas") + text(minimum)])
    answer = call(address, BROKER, 19, 4, array([text(topic) + layout]) + pack("ib", BROKER_MS, 0))
    assert (answer.take("ii"), answer.text(), answer.take("h"))[2] in (0, TOPIC_ALREADY_EXISTS)


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def produce(address, topic, key, partition=0):
    """Produce v7 of one record, with acks=all."""
    value, now = key.encode(), time.time_ns() // 1_000_000
    record = bytes([0, 0, 0, 1]) + varint(len(value)) + value + b"\0"
    checked = pack("hiqqqhii", 0, 0, now, now, -1, -1, -1, 1) + varint(len(record)) + record
    batch = pack("q", 0) + sized(pack("ibI", -1, 2, crc32c(checked)) + checked)
    topics = array([text(topic) + array([pack("i", partition) + sized(batch)])])
    answer = call(leader_of(topic, partition, [address]), BROKER, 0, 7, pack("hhi", -1, -1, BROKER_MS) + topics)
    assert (answer.take("i"), answer.text(), answer.take("iih"))[2][2] == 0


def records(topic, count, addresses):
    """Fetch v4: the committed records of so many partitions. Each batch has one record."""
    found = []
    for partition in range(count):
        at, offset, end = leader_of(topic, partition, addresses), 0, 1
        while offset < end:
            topics = array([text(topic) + array([pack("iqi", partition, offset, 1 << 24)])])
            answer = call(at, BROKER, 1, 4, pack("iiiib", -1, 0, 0, 1 << 24, 0) + topics)
            _, _, error, end, _, _, size = (answer.take("ii"), answer.text(), answer.take("iihqqii"))[2]
            assert error == 0 and (size > 0 or offset >= end)
            last = answer.at + size
            while answer.at < last:
                base, length = answer.take("qi")
                record, offset = Answer(answer.take("%ds" % length)[49:]), base + 1
                record.varint(), record.take("b"), record.varint(), record.varint(), record.varint()
                found.append(record.take("%ds" % record.varint()).decode())
    return found


def write(name, attempt, pause_ms, *addresses):
    """Each try has a new key, because one that timed out may still take effect."""
    turn = 0
    for number in itertools.count():
        try:
            attempt(addresses[turn % len(addresses)], number)
            report("%s-%d" % (name, number), time.time_ns() // 1_000_000)
            time.sleep(int(pause_ms) / 1000)
        except FAILURES:
            report("-", time.time_ns() // 1_000_000)
            turn += 1
            time.sleep(0.1)


ANSWERS = {
    "serves": serves, "changes": changes, "load": load, "create": create, "synced": synced,
    "records": lambda *addresses: records(TOPIC, PARTITIONS, addresses),
}
COMMANDS = {
    "leader": lambda address: [leader(address)],
    "voters": lambda address: quorum(leader(address))[3],
    "put": lambda address, key: put(leader(address), key),
    "delete": lambda address, key: put(leader(address), key, operation=DELETE),
    "has": lambda address, *keys: sorted(present(address, keys), key=keys.index),
    "create": create,
    "synced": lambda address, topic: [" ".join(map(str, sorted(partitions(address, topic)[0][2])))],
    "produce": produce,
    "consume": lambda address, topic: records(topic, 1, [address]),
}


def answer(number, question, *arguments):
    try:
        report(number, json.dumps(ANSWERS[question](*arguments)))
    except FAILURES:
        report(number, "-")


if mode == "once":
    address, command, *words = mode_arguments
    print("\n".join(COMMANDS[command](address, *words) or []))
    sys.exit()
if mode == "change":
    write("change", lambda address, number: put(leader(address), "change-%d" % number), *mode_arguments)
if mode == "produce":
    write("record", lambda address, number: produce(address, TOPIC, "record-%d" % number, number % PARTITIONS), *mode_arguments)
for line in sys.stdin:
    threading.Thread(target=answer, args=line.split(), daemon=True).start()
