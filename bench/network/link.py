"""
The link of a lossy network: a TUN device that gives every packet back after a delay, or drops it.

    python3 link.py ADDRESS[,ADDRESS] DELAY_MS LOSS_PERCENT [KBITS QUEUE_MS]

Runs in a network namespace of its own, as root there. All traffic to an ADDRESS, also from that address itself, goes through the
device, so that nodes that differ only in their ports meet the delay and the loss in both directions. With KBITS, packets to each
address leave at that rate, and one that would wait longer than QUEUE_MS is dropped. Two addresses are thus the ends of a line.
Prints `ready`, answers each byte of its input with the bytes that were sent to the last address, and ends when its input closes.
"""

import fcntl
import heapq
import os
import random
import select
import socket
import struct
import subprocess
import sys
import time
from collections import Counter

TUNSETIFF = 0x400454CA
IFF_TUN = 0x0001
IFF_NO_PI = 0x1000
PACKET_BYTES_MAX = 65_536
# Longer than any burst of a bench, so that the only packets lost are those this program drops.
# Some kernels refuse a queue of 50,000 packets as out of range.
QUEUED_PACKETS_MAX = 30_000
DESTINATION = slice(16, 20)


def open_device(addresses):
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"lossy", IFF_TUN | IFF_NO_PI))
    commands = [f"link set lossy up mtu 1500 txqueuelen {QUEUED_PACKETS_MAX}"]
    commands += [f"address add {address}/32 dev lossy" for address in addresses]
    # The kernel hands traffic between its own addresses to the loopback device; the rules come before that one.
    # TCP gets Linux's default congestion control, whatever this machine has chosen.
    for address, source in zip(addresses, reversed(addresses)):
        commands += [
            f"route add {address}/32 dev lossy src {source} table 100 congctl cubic",
            f"rule add pref 10 iif lo to {address} lookup 100",
        ]
    commands += ["rule add pref 20 lookup local", "rule del pref 0"]
    for command in commands:
        subprocess.run(["ip", *command.split()], check=True)
    with open("/proc/sys/net/ipv4/conf/lossy/accept_local", "w") as setting:
        setting.write("1")
    return device


class Link:
    def __init__(self, delay_ms, loss_percent, kbits=float("inf"), queue_ms=0):
        self.delay, self.loss = delay_ms / 1_000, loss_percent / 100
        self.bytes_a_second, self.queue = kbits * 125, queue_ms / 1_000
        self.busy_until = {}  # by destination
        self.sent_bytes = Counter()  # by destination
        self.waiting = []  # a heap of (when it is due, packet)

    def take(self, packet):
        self.sent_bytes[packet[DESTINATION]] += len(packet)
        now = time.monotonic()
        starts = max(now, self.busy_until.get(packet[DESTINATION], 0))
        if starts - now > self.queue:
            return
        sent = self.busy_until[packet[DESTINATION]] = starts + len(packet) / self.bytes_a_second
        # No fixed seed: every run of a program would meet the same losses, and repeat its luck.
        if random.random() >= self.loss:
            heapq.heappush(self.waiting, (sent + self.delay, packet))


def main():
    addresses = sys.argv[1].split(",")
    device = open_device(addresses)
    link = Link(*map(float, sys.argv[2:]))
    waiting = link.waiting
    print("ready", flush=True)
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        readable, _, _ = select.select([device, 0], [], [], timeout)
        if 0 in readable:
            if os.read(0, 1) == b"":
                return
            print(link.sent_bytes[socket.inet_aton(addresses[-1])], flush=True)
        if device in readable:
            read(device, link)
        now = time.monotonic()
        while waiting and waiting[0][0] <= now:
            os.write(device, heapq.heappop(waiting)[1])


def read(device, link):
    """Reads the packets that are there, up to a bound, so that those that are due are not kept waiting."""
    for _ in range(64):
        try:
            link.take(os.read(device, PACKET_BYTES_MAX))
        except BlockingIOError:
            return


main()
