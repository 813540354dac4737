"""The rum-kvs client that runs through every scenario: kvs_client.py HOST, with the password in REDISCLI_AUTH.

In each round it verifies all of its values, replaces them, and waits until they are in the silos.
Lines on stdout, as in program.c: "round N stall MS", "resumed N" (the oldest round found after connecting), "WRONG".
"""

import hashlib
import os
import socket
import sys
import time

KEYS = range(300)
PAUSE_SECONDS = 0.3


def value(key, number):
    return b"%d:" % number + hashlib.shake_128(b"%d %d" % (key, number)).digest(1000)


class Connection:
    def __init__(self):
        self.socket = socket.create_connection((sys.argv[1], 6379), timeout=1)
        self.socket.settimeout(20)
        self.replies = self.socket.makefile("rb")
        self.call([[b"AUTH", os.environb[b"REDISCLI_AUTH"]]])

    def call(self, commands):
        self.socket.sendall(b"".join(
            b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)
            for words in commands))
        return [self.read() for _ in commands]

    def read(self):
        line = self.replies.readline()
        if not line.endswith(b"\r\n") or line.startswith(b"-"):
            raise ConnectionError(line or "closed")
        if not line.startswith(b"$") or line == b"$-1\r\n":
            return None
        length = int(line[1:])
        data = self.replies.read(length + 2)
        if len(data) < length + 2:
            raise ConnectionError("closed")
        return data[:length]

    def rounds(self):
        """Verifies every value, and returns the rounds that wrote them; 0 for a missing one."""
        found = set()
        for key, data in zip(KEYS, self.call([[b"GET", b"%d" % key] for key in KEYS])):
            number = int(data.split(b":")[0]) if data and data[:1].isdigit() else 0
            if data is not None and data != value(key, number):
                print(f"WRONG value of key {key}")
            found.add(number)
        return found


def main():
    last = time.monotonic()
    while True:
        try:
            server = Connection()
            number = min(server.rounds())
            print(f"resumed {number}")
            while True:
                number += 1
                server.call([[b"SET", b"%d" % key, value(key, number)] for key in KEYS] + [[b"WAIT", b"0", b"0"]])
                print(f"round {number} stall {(time.monotonic() - last) * 1000:.0f}")
                time.sleep(PAUSE_SECONDS)
                last = time.monotonic()
                if (found := server.rounds()) != {number}:
                    print(f"WRONG rounds {sorted(found)} instead of {number}")
        except OSError as error:
            print(f"reconnecting: {error}")
            time.sleep(0.2)


sys.stdout.reconfigure(line_buffering=True)
main()
