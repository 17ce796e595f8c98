"""A program that serves HTTP on a Unix socket, for as long as a `with` statement lasts."""

import contextlib
import http.client
import os
import socket
import subprocess
import time


def ask(path, method, target, body=None, headers=None):
    """The response, with its body in `data`."""
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(30)
        connection.sock.connect(path)
        connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        response.data = response.read()
        return response


def wait_until(condition, what):
    for _ in range(600):
        if condition():
            return
        time.sleep(0.05)
    raise AssertionError("waited in vain for " + what)


@contextlib.contextmanager
def running(command, path):
    process = subprocess.Popen(command)
    try:
        wait_until(lambda: os.path.exists(path), command[0])
        yield
    finally:
        process.terminate()
        process.wait(60)
