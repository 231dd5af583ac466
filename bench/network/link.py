"""
The link of a lossy network: a TUN device that gives every packet back after a fixed delay, or drops it.

    python3 link.py ADDRESS DELAY_MS LOSS_PERCENT

Runs in a network namespace of its own, as root there. All traffic to ADDRESS, also from ADDRESS itself, goes through the
device, so that nodes that differ only in their ports meet the delay and the loss in both directions. Prints `ready`, and ends
when its input closes.
"""

import fcntl
import os
import random
import select
import struct
import subprocess
import sys
import time
from collections import deque

TUNSETIFF = 0x400454CA
IFF_TUN = 0x0001
IFF_NO_PI = 0x1000
PACKET_BYTES_MAX = 65_536
# Longer than any burst of a bench, so that the only packets lost are those this program drops.
# Some kernels refuse a queue of 50,000 packets as out of range.
QUEUED_PACKETS_MAX = 30_000


def open_device(address):
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"lossy", IFF_TUN | IFF_NO_PI))
    # The kernel hands traffic between its own addresses to the loopback device; the rule comes before that one.
    for command in (
        f"link set lossy up mtu 1500 txqueuelen {QUEUED_PACKETS_MAX}",
        f"address add {address}/32 dev lossy",
        f"route add {address}/32 dev lossy src {address} table 100",
        "rule add pref 20 lookup local",
        f"rule add pref 10 iif lo to {address} lookup 100",
        "rule del pref 0",
    ):
        subprocess.run(["ip", *command.split()], check=True)
    with open("/proc/sys/net/ipv4/conf/lossy/accept_local", "w") as setting:
        setting.write("1")
    return device


def main():
    address, delay_ms, loss_percent = sys.argv[1], float(sys.argv[2]), float(sys.argv[3])
    delay, loss = delay_ms / 1_000, loss_percent / 100
    device = open_device(address)
    waiting = deque()  # (when it is due, packet), in the order of both
    chance = random.Random(1)
    print("ready", flush=True)
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        readable, _, _ = select.select([device, 0], [], [], timeout)
        if 0 in readable and os.read(0, 1) == b"":
            return
        if device in readable:
            take(device, waiting, delay, loss, chance)
        now = time.monotonic()
        while waiting and waiting[0][0] <= now:
            os.write(device, waiting.popleft()[1])


def take(device, waiting, delay, loss, chance):
    """Reads the packets that are there, up to a bound, so that those that are due are not kept waiting."""
    for _ in range(64):
        try:
            packet = os.read(device, PACKET_BYTES_MAX)
        except BlockingIOError:
            return
        if chance.random() >= loss:
            waiting.append((time.monotonic() + delay, packet))


main()
