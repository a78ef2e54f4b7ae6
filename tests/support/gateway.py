# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulated devices that send by MQTT. The devices of one gateway share a connection."""

from __future__ import annotations

import socket
import struct
import threading
import time
from collections.abc import Sequence

PUBLISH_QOS_1, PUBACK = 0x32, 0x40


class Gateway(threading.Thread):
    """Sends a reading of each device every second: 1, 2, 3 …

    A second counts once the broker has confirmed all of its readings. `readings` is the number of these seconds.
    """

    def __init__(self, broker: tuple[str, int], name: str, devices: Sequence[int]) -> None:
        super().__init__(name=name, daemon=True)
        self.devices, self.readings, self.stopped = devices, 0, threading.Event()
        self._connection = socket.create_connection(broker, timeout=60)
        self._connection.sendall(
            encode_packet(0x10, encode_string("MQTT") + b"\x04\x02" + struct.pack(">H", 0) + encode_string(name))
        )
        if self._read(4)[3]:
            raise ConnectionError("the MQTT broker refuses the connection")

    def run(self) -> None:
        """Send until `stopped` is set. A second that could not be sent in time is sent late, with its own time."""
        second = int(time.time()) + 1
        while not self.stopped.wait(max(0.0, second - time.time())):
            self._send(second, self.readings + 1)
            self.readings += 1
            second += 1

    def _send(self, second: int, reading: int) -> None:
        payload = f'{{"time": {second}000, "temperature": {reading}, "pressure": 1.5}}'.encode()
        self._connection.sendall(
            b"".join(
                encode_packet(
                    PUBLISH_QOS_1,
                    encode_string(f"plant/hall-{device % 10}/device-{device}") + struct.pack(">H", number) + payload,
                )
                for number, device in enumerate(self.devices, 1)
            )
        )
        if any(kind != PUBACK for kind in self._read(4 * len(self.devices))[::4]):
            raise ConnectionError("the MQTT broker did not confirm a reading")

    def _read(self, size: int) -> bytes:
        received = b""
        while len(received) < size:
            part = self._connection.recv(size - len(received))
            if not part:
                raise ConnectionError("the MQTT broker has closed the connection")
            received += part
        return received


def encode_packet(kind: int, body: bytes) -> bytes:
    """Return an MQTT packet of up to 16,383 bytes."""
    size = len(body)
    return bytes([kind, size] if size < 128 else [kind, size % 128 | 128, size // 128]) + body


def encode_string(value: str) -> bytes:
    """Return a string as MQTT writes it."""
    return struct.pack(">H", len(value)) + value.encode()
