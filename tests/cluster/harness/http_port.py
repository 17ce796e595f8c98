"""http_port.py: the HTTP ports of a test's nodes, and requests to them."""

import base64
import http.client
import json

from kvd_cluster import PATIENCE, free_ports


def open_http_ports(cluster):
    """For Cluster(configure=...): each node gets one, on its http_port."""
    for node, port in zip(cluster.nodes, free_ports(len(cluster.nodes))):
        node.http_port = port
        node.settings["http-listen"] = "%s:%d" % (node.host, port)


def open_https_ports(cluster):
    """With TLS, on its https_port. The cluster's settings have a certificate."""
    for node, port in zip(cluster.nodes, free_ports(len(cluster.nodes))):
        node.https_port = port
        node.settings["tls-http-listen"] = "%s:%d" % (node.host, port)


class Answer:
    def __init__(self, response):
        self.code = response.status
        self.headers = response.headers
        self.text = response.read().decode()

    def json(self):
        assert self.code == 200 and self.headers["Content-Type"] == "application/json", (self.code, self.text)
        return json.loads(self.text)


def login(name, password):
    return {"Authorization": "Basic " + base64.b64encode(("%s:%s" % (name, password)).encode()).decode()}


def connect(node, tls=None):
    """One connection, for several requests."""
    if tls:
        return http.client.HTTPSConnection(node.host, node.https_port, timeout=30 * PATIENCE, context=tls)
    return http.client.HTTPConnection(node.host, node.http_port, timeout=30 * PATIENCE)


def ask_on(connection, path, method="GET", headers=None, body=None):
    connection.request(method, path, body=body, headers=headers or {})
    return Answer(connection.getresponse())


def ask(node, path, method="GET", headers=None, body=None, tls=None):
    connection = connect(node, tls)
    try:
        return ask_on(connection, path, method, headers, body)
    finally:
        connection.close()
