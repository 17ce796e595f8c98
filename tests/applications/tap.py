"""tap.py: a proxy between one client and the gateway. It changes nothing, and records what each side sends, and who closes."""

import collections
import contextlib
import dataclasses
import select
import socket
import socketserver
import threading
import time

from resp import ErrorReply


@dataclasses.dataclass(eq=False)
class Request:
    wire: "Wire"
    words: list
    sent_at: float
    text: bytes               # its words. An EXEC also has those of its transaction
    is_queued: bool           # inside MULTI
    reply: object = None
    answered_at: float = None

    @property
    def name(self):
        return self.words[0].decode().upper()

    @property
    def error(self):
        return self.reply.code if isinstance(self.reply, ErrorReply) else None


class Push(list):
    """A message of RESP3 that answers no request."""


def parse(data, start):
    """The value at `start`, and its end. Raises ValueError if the value is not complete."""
    end = data.index(b"\r\n", start) + 2
    kind, line = data[start:start + 1], data[start + 1:end - 2]
    if kind == b"_" or (kind in b"$*" and line == b"-1"):
        return None, end
    if kind in b"$=":
        return data[end:end + int(line)], data.index(b"\r\n", end + int(line)) + 2
    if kind in b"*~>%":
        items = Push() if kind == b">" else []
        for _ in range(int(line) * (2 if kind == b"%" else 1)):
            item, end = parse(data, end)
            items.append(item)
        return items, end
    return {b":": int, b"-": ErrorReply}.get(kind, str)(line.decode()), end


def values(pieces):
    """Each value, with the time of its last piece."""
    data = b""
    for moment, piece in pieces:
        data, start = data + piece, 0
        with contextlib.suppress(ValueError):
            while True:
                value, start = parse(data, start)
                yield moment, value
        data = data[start:]


class Wire:
    """One connection."""

    def __init__(self):
        self.sent, self.received = [], []  # times and bytes
        self.closed_by = self.closed_at = None
        self.requests, self.subscribes = [], False

    def read_record(self):
        """Fills `requests`. Replies come in the order of their requests."""
        transaction = None
        for moment, words in values(self.sent):
            name, text = words[0].upper(), b" ".join(words)
            if name in (b"EXEC", b"DISCARD"):
                text, transaction = b" ".join([text, *(transaction or ())]), None
            self.requests.append(Request(self, words, moment, text, transaction is not None))
            if name == b"MULTI":
                transaction = []
            elif transaction is not None:
                transaction.append(text)
        self.subscribes = any(request.name.endswith("SUBSCRIBE") for request in self.requests)
        waiting = collections.deque(self.requests)
        for moment, reply in values(self.received):
            is_message = self.subscribes and isinstance(reply, list) and reply[:1] in ([b"message"], [b"pmessage"])
            if waiting and not is_message and (not isinstance(reply, Push) or waiting[0].name.endswith("SUBSCRIBE")):
                request = waiting.popleft()
                request.reply, request.answered_at = reply, moment

    def unanswered(self):
        return [request for request in self.requests if request.answered_at is None]


class Tap(socketserver.ThreadingTCPServer):
    """The gateway sees its client at the address `host`, as if each client had a machine of its own."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, gateway, host):
        super().__init__(("127.0.0.1", 0), None)
        self.gateway, self.host, self.port = gateway, host, self.server_address[1]
        self.wires = []
        threading.Thread(target=self.serve_forever, args=(60,), daemon=True).start()

    def handle_error(self, *arguments):
        if not self.gateway.told_to_end:  # clients connect again when it ends
            super().handle_error(*arguments)

    def finish_request(self, near, _):
        wire = Wire()
        self.wires.append(wire)
        with socket.create_connection((self.gateway.host, self.gateway.client_port), source_address=(self.host, 0)) as far:
            sides = {near.fileno(): ("client", near, far, wire.sent), far.fileno(): ("gateway", far, near, wire.received)}
            poll = select.poll()
            for side in (near, far):
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                poll.register(side, select.POLLIN)
            while not wire.closed_by:
                name, source, target, record = sides[poll.poll()[0][0]]
                data = b""
                with contextlib.suppress(OSError):
                    data = source.recv(1 << 16)
                    record.append((time.time(), data))
                    target.sendall(data)
                wire.closed_by = None if data else name
        wire.closed_at = time.time()
