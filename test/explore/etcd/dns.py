"""A name server on loopback with the SRV records of an etcd cluster: dns.py SERVICE DOMAIN NAME=ADDRESS..."""
import socket
import struct
import sys


def encoded(name):
    return b"".join(bytes([len(part)]) + part.encode() for part in name.split(".")) + bytes(1)


A, SRV = 1, 33
service, domain, *pairs = sys.argv[1:]
hosts = {f"{name}.{domain}": address for name, address in (pair.split("=") for pair in pairs)}
records = {(encoded(name), A): [socket.inet_aton(address)] for name, address in hosts.items()}
records[encoded(f"{service}._tcp.{domain}"), SRV] = [struct.pack(">3H", 0, 0, 2380) + encoded(name) for name in hosts]
port = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
port.bind(("127.0.0.1", 53))
while True:
    query, sender = port.recvfrom(999)
    end = query.index(0, 12) + 1
    kind = query[end + 1]
    found = [struct.pack(">3HIH", 0xC00C, kind, 1, 5, len(one)) + one for one in records.get((query[12:end], kind), [])]
    port.sendto(query[:2] + struct.pack(">5H", 0x8580, 1, len(found), 0, 0) + query[12 : end + 4] + b"".join(found), sender)
