"""outage_run.py FAULT FILE: all clients go through the outages of one cluster. The verdict goes into FILE, as JSON.

test_outages.py starts it in a network of its own. Each write counts up a key of its own, and each job has a number of its own.
"""

import collections
import contextlib
import datetime
import itertools
import json
import os
import random
import re
import signal
import sys
import threading
import time
import types
from pathlib import Path

from failovers import BUILT, node_program
from gateways import Gateway
from kvd_cluster import Cluster, Failure, wait_until
from network import Network, networked_cluster
from outage_verdict import Outage, Verdict
from program import Program
from queue_runs import Worker, environment_of
from stand_ins import HEARTBEAT_S, STAND_INS, Habits, StandIn
from tap import Tap
from test_clients import CLIENTS
from test_queues import LIBRARIES, WITH_DEFAULTS

OUTAGES_S = [int(word) for word in os.environ.get("OUTAGES", "2 8 20 70 2 8").split()]
PAUSE_S = (0.1, 1.5)  # between two calls of a caller
STOCK = 2000          # jobs in a queue that is polled
COUNT = str(Path(__file__).with_name("count.lua"))
NUMBERS = itertools.count(700000001)  # they are found in any request, and in the libraries' own formats of jobs

REAL_CLIENTS = {
    "go-redis": [os.path.join(BUILT, "goredis")],
    "redis-py": CLIENTS["redis-py"].command,
    "redis-rb": CLIENTS["redis-rb"].command,
    "node-redis": node_program("node_redis.js"),
}
REAL_QUEUES = {
    "Sidekiq": WITH_DEFAULTS["Sidekiq"],
    "Celery": WITH_DEFAULTS["Celery"]._replace(seconds=10),
    "RQ": WITH_DEFAULTS["RQ"],
    "asynq": LIBRARIES["asynq"]._replace(seconds=180),
}


def kill(nodes):
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.kill9()


def freeze(nodes):
    for node in nodes:
        node.pause()
    for node in nodes:
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)  # until all its threads stand still


def cut_nodes(network):
    for number in (1, 2, 3):
        network.pull_cable(number)


# Each gets the network, and the nodes with the leader first.
FAULTS = {
    "followers-killed": lambda _, nodes: kill(nodes[1:]),
    "followers-frozen": lambda _, nodes: freeze(nodes[1:]),
    "all-killed": lambda _, nodes: kill(nodes),
    "leader-and-follower-frozen": lambda _, nodes: freeze(nodes[:2]),
    "nodes-cut-off": lambda network, _: cut_nodes(network),
    "gateway-cut-off": lambda network, _: network.cut_clients(),
}


class Client:
    """An application, and what its callers were told."""

    def __init__(self, name, tap, habits=None):
        self.name, self.tap, self.habits = name, tap, habits
        self.writes = {}  # the number of each: its keys, and whether the caller got a reply
        self.pushed_at = {}  # of each job: its queue, and when its push began
        self.acknowledged = set()  # jobs
        self.taken_at = collections.defaultdict(list)  # when a worker got each job
        self.calls = self.failed_calls = 0
        self.succeeded_at = {}  # for each caller and worker
        self.problems = []

    def append(self, job):
        """For a desk."""
        self.taken_at[job].append(time.time())
        self.succeeded_at["the worker"] = time.time()

    def call(self, ask, operation):
        """Returns whether the call succeeded."""
        number = next(NUMBERS)
        if operation in ("pop", "wait"):
            if answer := ask(operation, self.queue(operation)):
                self.taken_at[int(answer)].append(time.time())
        elif operation == "get":
            answer = ask("get", "nothing")
        elif operation == "push":
            self.pushed_at[number] = None, time.time()
            if (answer := ask("push", number)) is not None:
                self.acknowledged.add(number)
        else:
            keys = ["first:%d" % number, "second:%d" % number][:2 if operation == "multi" else 1]
            self.writes[number] = keys, False
            answer = ask(operation, *((COUNT, *keys, 1) if operation == "script" else keys))
            self.writes[number] = keys, answer is not None
        self.calls += 1
        self.failed_calls += answer is None
        return answer is not None

    def queue(self, operation):
        return "%s:%s" % (operation, self.tap.host)


class Stage:
    def __init__(self, gateway, stack):
        self.gateway, self.stack = gateway, stack
        self.clients, self.threads, self.workers = [], [], {}
        self.begin, self.end = threading.Event(), threading.Event()
        stack.callback(self.end.set)
        for name, habits in STAND_INS.items():
            client = self.add(name, habits)
            stand_in = StandIn(habits, client.tap.port)
            for operation in ("incr", "script", "multi", "get", "pop", *["wait"] * habits.blocks):
                self.start_caller(client, stand_in.ask, operation)
        for name, command in REAL_CLIENTS.items():
            client = self.add(name)
            for operations in (("incr", "script", "multi"), ("pop",), ("wait",)):
                self.start_caller(client, self.program(client, command), *operations)
        self.start_thread(self.feed, [client for client in self.clients if not client.habits or client.habits.blocks])
        for name, library in REAL_QUEUES.items():
            client, library = self.add(name), library._replace(environment={"TEST_DEFAULTS": "1"})
            worker = Worker(library, client.tap.port, gateway.cluster.directory, len(self.clients), client)
            self.workers[client] = stack.enter_context(contextlib.closing(worker))
            client.succeeded_at["the worker"] = 0
            self.start_caller(client, self.program(client, library.pusher, environment_of(library, client.tap.port)), "push")

    def add(self, name, habits=None):
        client = Client(name, Tap(self.gateway, "127.0.1.%d" % (len(self.clients) + 1)), habits)
        self.clients.append(client)
        if name not in REAL_QUEUES:
            jobs = [next(NUMBERS) for _ in range(STOCK)]
            assert self.gateway.command("LPUSH", client.queue("pop"), *jobs) == STOCK
            client.pushed_at.update((job, (client.queue("pop"), 0)) for job in jobs)
            client.acknowledged.update(jobs)
        return client

    def program(self, client, command, environment=None):
        program = Program(client.name, command, types.SimpleNamespace(port=client.tap.port), (), environment)
        self.stack.callback(program.process.kill)
        return program.ask

    def start_thread(self, work, *arguments):
        self.threads.append(threading.Thread(target=lambda: self.begin.wait() and work(*arguments), daemon=True))
        self.threads[-1].start()

    def start_caller(self, client, ask, *operations):
        def work():
            try:
                while not self.end.is_set():
                    operation = random.choice(operations)
                    if has_succeeded := client.call(ask, operation):
                        client.succeeded_at[operations] = time.time()
                    time.sleep(random.uniform(*PAUSE_S) if has_succeeded and operation != "wait" else PAUSE_S[0])
            except Exception as error:
                client.problems.append("a caller has ended: %r" % error)

        client.succeeded_at[operations] = 0
        self.start_thread(work)

    def feed(self, clients):
        """Pushes jobs for the workers that wait in a blocking pop. It waits through an outage, so jobs come as soon as that is over."""
        link = StandIn(Habits(), self.gateway.client_port).shared
        while not self.end.wait(random.uniform(0.5, 3)):
            jobs = {client: next(NUMBERS) for client in clients}
            for client, job in jobs.items():
                client.pushed_at[job] = client.queue("wait"), time.time()
            calls = {client: link.send(("LPUSH", client.queue("wait"), job)) for client, job in jobs.items()}
            for client, call in calls.items():
                if isinstance(call.result(), int):
                    client.acknowledged.add(jobs[client])

    def wait_until_all_go_on(self, what):
        since = time.time()

        def stuck():
            for worker in self.workers.values():
                worker.look_after()
            return [(client, who) for client in self.clients for who, moment in client.succeeded_at.items() if moment < since]

        with contextlib.suppress(Failure):
            wait_until(lambda: not stuck(), 90, "the clients", 0.2)
        for client, who in stuck():
            client.problems.append("%s does not go on after %s" % (who, what))
            del client.succeeded_at[who]

    def finish(self):
        self.end.set()
        deadline = time.monotonic() + 30
        for thread in self.threads:
            thread.join(max(0, deadline - time.monotonic()))
        for client, worker in self.workers.items():
            with contextlib.suppress(Failure):  # the verdict names the jobs
                wait_until(lambda: client.acknowledged <= set(client.taken_at), REAL_QUEUES[client.name].seconds, "the last jobs", 0.2)
            client.problems += ["the worker has ended"] * (worker.ends + (worker.process.poll() is not None))
        time.sleep(2)  # the last jobs could still come again


def go_through(fault, seconds, network, gateway):
    cluster = gateway.cluster
    cluster.wait_until_all_follow()
    leader = cluster.wait_for_leader()
    time.sleep(random.uniform(1, 3))
    began_at = time.time()
    FAULTS[fault](network, sorted(cluster.nodes, key=lambda node: node is not leader))
    struck_at = time.time()
    if fault == "nodes-cut-off":  # TCP keeps what the leader sends, and the followers may read that after the outage
        while gateway.metric("ready") and time.time() < began_at + seconds:
            time.sleep(0.02)
    closed_at = time.time() if fault == "nodes-cut-off" else struck_at
    time.sleep(max(0, struck_at + seconds - time.time()))
    healed_at = time.time()
    for node in cluster.nodes:
        if node.paused:
            node.resume()
    cluster.restart_all()
    if network:
        network.heal()
        network.heal_clients()
    return Outage("%s for %d s" % (fault, seconds), began_at, struck_at, closed_at, healed_at)


def attachments(gateway):
    """The times at which the gateway began to use a node."""
    stamps = re.findall(r"(\d{4}-\d\d-\d\dT[\d:.]+Z).* event=attached ", gateway.log_text())
    return [datetime.datetime.fromisoformat(stamp).timestamp() for stamp in stamps]


def main(fault, path):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(Network()) if fault.endswith("cut-off") else None
        cluster = stack.enter_context(networked_cluster(network) if network else Cluster())
        gateway = stack.enter_context(Gateway(cluster, outage_timeout=None))
        stage = Stage(gateway, stack)
        time.sleep(HEARTBEAT_S + 2)  # until the gateway knows Redisson
        stage.begin.set()
        stage.wait_until_all_go_on("the start")
        outages = []
        for seconds in OUTAGES_S:
            outages.append(go_through(fault, seconds, network, gateway))
            stage.wait_until_all_go_on(outages[-1].name)
        stage.finish()
        with gateway.connect() as connection:
            verdict = Verdict(stage.clients, outages, attachments(gateway), connection)
        if verdict.faults:
            print("logs:", cluster.keep_logs(), flush=True)
    Path(path).write_text(json.dumps({"counts": verdict.counts, "faults": verdict.faults, "exceptions": verdict.exceptions}))


if __name__ == "__main__":
    main(*sys.argv[1:])
