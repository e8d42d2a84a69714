"""A lossy, distant link between the processes of one network namespace, for kernels without netem.

Nodes listen at NEAR and dial each other at FAR, which is routed into a tun device. A relay swaps the two addresses of
each IP packet, which leaves the checksums valid, and returns it later or not at all. TCP and UDP fare alike.
"""
import collections
import fcntl
import multiprocessing
import os
import random
import select
import struct
import subprocess
import time

NEAR, FAR = "10.77.0.1", "10.77.0.2"
TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001


class Link:
    """It passes everything at once until `impair` is called. The namespace must be this process's own."""

    def __init__(self) -> None:
        self.device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", b"link0", TUN_WITHOUT_HEADER))
        for command in (f"address add {NEAR}/24 dev link0", "link set link0 up txqueuelen 10000"):
            subprocess.run(["ip", *command.split()], check=True)
        self.setting = multiprocessing.RawArray("d", 3)
        self.process = multiprocessing.get_context("fork").Process(target=self.relay, daemon=True)
        self.process.start()

    def impair(self, loss: float, round_trip_seconds: float, bits_per_second: float) -> None:
        """Loses this share of the packets in each direction, and delays the others. All packets share the bandwidth,
        behind a buffer for one round trip."""
        self.setting[:] = [loss, round_trip_seconds, 8 / bits_per_second]

    def relay(self) -> None:
        waiting: collections.deque[tuple[float, bytes]] = collections.deque()
        chance = random.Random(1)
        busy_until = 0.0
        while True:
            if select.select([self.device], [], [], max(0, waiting[0][0] - time.monotonic()) if waiting else None)[0]:
                packet = os.read(self.device, 65536)
                loss, round_trip, byte_seconds = self.setting[:]
                now = time.monotonic()
                if packet[0] >> 4 == 4 and chance.random() >= loss and busy_until <= now + round_trip:
                    busy_until = max(busy_until, now) + len(packet) * byte_seconds
                    waiting.append((busy_until + round_trip / 2,
                                    packet[:12] + packet[16:20] + packet[12:16] + packet[20:]))
            while waiting and waiting[0][0] <= time.monotonic():
                os.write(self.device, waiting.popleft()[1])

    def close(self) -> None:
        self.process.terminate()
        self.process.join()
        os.close(self.device)
