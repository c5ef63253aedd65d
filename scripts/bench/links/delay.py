"""Carries Ethernet frames between two new TAP devices, with a delay: `delay.py NEAR FAR`. Not every kernel has netem.

Each line of the input sets the round-trip time in milliseconds, and is answered with `delay MILLISECONDS`. The program also counts
sequential round trips. A TCP segment with data or a SYN from NEAR begins round trip N + 1 if an answer to round trip N has arrived
on any connection. Each new round trip prints `trip MILLISECONDS`, the time of day.
"""

import collections
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, TAP_WITHOUT_HEADER, SYN = 0x400454CA, 0x1002, 2


def tap(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), TAP_WITHOUT_HEADER))
    return device


def segment(frame):
    """The connection of a TCP segment, and whether the segment needs an answer."""
    if frame[12:14] != b"\x08\x00" or frame[23] != 6:
        return None, False
    tcp = 14 + 4 * (frame[14] & 15)
    data = 14 + int.from_bytes(frame[16:18], "big") - tcp - 4 * (frame[tcp + 12] >> 4)
    ends = frame[26:30] + frame[tcp : tcp + 2], frame[30:34] + frame[tcp + 2 : tcp + 4]
    return frozenset(ends), data > 0 or frame[tcp + 13] & SYN


near, far = map(tap, sys.argv[1:])
queue = collections.deque()
delivered = collections.defaultdict(int)  # by connection: the last round trip that has reached FAR
one_way = answered = begun = 0
while True:
    timeout = max(queue[0][0] - time.monotonic(), 0) if queue else None
    for source in select.select([0, near, far], [], [], timeout)[0]:
        frame = os.read(source, 65536)
        if source == 0:
            if not frame:
                sys.exit()
            one_way = int(frame) / 2000
            print("delay", int(frame), flush=True)
            continue
        connection, asks = segment(frame)
        trip = delivered[connection] if source == far else answered + 1 if asks else 0
        if trip > begun:
            begun = trip
            print("trip", time.time_ns() // 1_000_000, flush=True)
        queue.append((time.monotonic() + one_way, far if source == near else near, frame, connection, trip))
    while queue and queue[0][0] <= time.monotonic():
        _, target, frame, connection, trip = queue.popleft()
        if target == far:
            delivered[connection] = max(delivered[connection], trip)
        else:
            answered = max(answered, trip)
        try:
            os.write(target, frame)
        except OSError:
            pass  # The device is not up yet.
