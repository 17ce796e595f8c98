"""What the queues in Python share: the server, the job, and the program that pushes."""

import os
import socket
import sys

URL = "redis://127.0.0.1:%s/0" % os.environ["TEST_PORT"]


def run(number):
    with socket.socket(socket.AF_UNIX) as desk:
        desk.connect(os.environ["TEST_DESK"])
        desk.sendall(b"%d\n" % number)
        desk.recv(1)
    return number


def serve(push):
    for line in sys.stdin:
        try:
            push(int(line.split()[1]))
            print("ok", flush=True)
        except Exception as error:
            print("error", repr(error), flush=True)
