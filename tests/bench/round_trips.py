#!/usr/bin/python3
"""round_trips.py: what commands cost when the nodes are far apart, beside Valkey with WAITAOF.

    make bench-programs && tests/get-server valkey && tests/bench/round_trips.py

The unit is one round trip between the nodes with one sync inside. Three tables:
- units: how long one client waits, at the leader, through a gateway, at a follower, and with a lease. Valkey's replicas report
  only once a second unless more writes come, so other clients write in all of its rows.
- shares: the rate of 50 clients, as a share of 50 in each unit.
- connection: the rate of one connection with 100 requests in flight, a fifth of them scripts. Others write to Valkey meanwhile.
"""
import argparse
import contextlib
import dataclasses
import os
import random
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator, Sequence

from far_servers import Distance, far_kvd, far_valkey, process
from systems import NotInstalled, ask, find_valkey

from gateways import Gateway
from resp import Connection, ErrorReply, encode_command

Request = tuple[object, ...]
Step = Sequence[Request]  # they are sent together

SET, GET, WATCH = ("SET", "a####", "x" * 100), ("GET", "nothing"), ("WATCH", "a####")
SCRIPT, READER = ("EVAL", "return redis.call('INCR', KEYS[1])", 1, "n"), ("EVAL", "return redis.call('EXISTS', KEYS[1])", 1, "n")
OTHER = ("SET", "other", "x" * 100)
EXEC = [("MULTI",), SET, ("EXEC",)]
PUBLISHER = [("MULTI",), SET, ("PUBLISH", "c", "m"), ("EXEC",)]
WAITAOF = ("WAITAOF", 1, 1, 10000)
LINES = {"EXEC": 2, "WAITAOF": 3}  # of the replies in the tables of rates; all others have one
OTHERS, CLIENTS = 20, 50


@dataclasses.dataclass(frozen=True)
class Row:
    title: str
    steps: Sequence[Step] = ()  # each waits for the one before. No steps: the commands of one connection come at random moments
    others: Request | None = None
    has_subscriber: bool = False


UNITS = [
    # These come first: they need to know that the link is long, and must do so in a cluster's first second.
    Row("a transaction that publishes", [PUBLISHER]),
    Row("the same, to a subscriber at another node", [PUBLISHER], has_subscriber=True),
    Row("the same, among writers that pause at random", [PUBLISHER], OTHER, has_subscriber=True),
    Row("SET", [[SET]]),
    Row("GET", [[GET]]),
    Row("SET among others", [[SET]], OTHER),
    Row("GET, SET in one pipeline", [[GET, SET]]),
    Row("Sidekiq's push", [[("SADD", "queues", "q"), ("LPUSH", "q", "job")]]),
    Row("a script", [[SCRIPT]]),
    Row("a script that reads, among scripts", [[READER]], SCRIPT),
    Row("WATCH, GET, EXEC", [[WATCH], [GET], EXEC]),
    Row("one connection, at random moments"),
    Row("100 commands: SET, EVAL", [[SET, SCRIPT] * 50]),
    Row("100 commands: EVAL, GET", [[SCRIPT, GET] * 50]),
    Row("100 commands: SET, PING", [[SET, ("PING",)] * 50]),
    Row("100 commands: SET, SELECT", [[SET, ("SELECT", 0)] * 50]),
    Row("100 commands: LPUSH, and BLPOP at the end", [[("LPUSH", "jobs", "j")] * 99 + [("BLPOP", "jobs", 1)]]),
    Row("a page: a script, 12 GETs, a SET", [[SCRIPT], *[[GET]] * 12, [SET]]),
]
# With the number of steps that count as one.
SHARES: list[tuple[str, list[Step], int]] = [("SET", [[SET]], 1), ("scripts", [[SCRIPT]], 1),
                                             ("one script to nine SETs", [[SCRIPT], *[[SET]] * 9], 1), ("WATCH, GET, EXEC", [[WATCH], [GET], EXEC], 3)]
MIXED: list[Step] = [[SET], [GET], [SET], [GET], [SCRIPT]]


def durable(step: Step) -> Step:
    """For Valkey."""
    return [*step, WAITAOF] if any(request not in (GET, WATCH, READER) for request in step) else step


def encode(step: Step) -> bytes:
    return b"".join(encode_command(*request) for request in step)


def read_replies(connection: Connection, count: int) -> None:
    for _ in range(count):
        reply = connection.read_reply()
        assert not isinstance(reply, ErrorReply), reply


@dataclasses.dataclass
class Target:
    title: str
    port: int
    leader_port: int
    subscriber_port: int
    is_valkey: bool = False
    has_lease: bool = False

    def adapt(self, steps: Sequence[Step]) -> list[Step]:
        if not self.is_valkey:
            ask(self.leader_port, "CONFIG", "SET", "leader-reads", "lease" if self.has_lease else "confirmed")
        return [durable(step) if self.is_valkey else step for step in steps]


@contextlib.contextmanager
def others_send(build: str, target: Target, request: Request | None, distance: Distance) -> Iterator[None]:
    """Each of them once in two units, at random moments."""
    if request is None and not target.is_valkey:
        yield
        return
    step = target.adapt([[request or OTHER]])[0]
    with process(os.path.join(build, "bench", "load"), "--port", str(target.leader_port), "--clients", str(OTHERS), "--seconds", "600",
                 "--rate", str(OTHERS / 2 / distance.unit), "--commands", encode(step).decode(), "--replies", str(len(step))):
        yield


@contextlib.contextmanager
def subscriber_listens(target: Target, is_wanted: bool) -> Iterator[None]:
    if not is_wanted:
        yield
        return
    with Connection("127.0.0.1:%d" % target.subscriber_port) as subscriber:
        subscriber.command("SUBSCRIBE", "c")
        yield
        assert subscriber.read_reply() == [b"message", b"c", b"m"]


def time_steps(connection: Connection, steps: Sequence[Step], distance: Distance, tries: int) -> list[float]:
    times: list[float] = []
    encoded = [encode(step) for step in steps]
    while len(times) <= tries and sum(times[1:]) < 3:
        time.sleep(distance.unit * (1 + random.random()))
        began = time.monotonic()
        for step, requests in zip(steps, encoded):
            connection.send_raw(requests)
            read_replies(connection, len(step))
        times.append(time.monotonic() - began)
    return times[1:]  # the first one has taught the node its scripts


def time_stream(connection: Connection, steps: Sequence[Step], distance: Distance, count: int) -> list[float]:
    """Five come in a unit."""
    chosen, sent, times = random.choices(steps, k=count), [], []

    def send() -> None:
        for step in chosen:
            time.sleep(random.expovariate(5 / distance.unit))
            sent.append(time.monotonic())
            connection.send_raw(encode(step))

    sender = threading.Thread(target=send)
    sender.start()
    for number, step in enumerate(chosen):
        read_replies(connection, len(step))
        times.append(time.monotonic() - sent[number])
    sender.join()
    return times


def count_units(options: argparse.Namespace, target: Target, row: Row, distance: Distance) -> float:
    steps = target.adapt(row.steps or MIXED)
    with (others_send(options.build, target, row.others, distance), subscriber_listens(target, row.has_subscriber),
          Connection("127.0.0.1:%d" % target.port, timeout=60) as connection):
        if not row.steps:
            return statistics.mean(time_stream(connection, steps, distance, 20 * options.tries)) / distance.unit
        times = time_steps(connection, steps, distance, options.tries * (3 if row.others else 1))
        return (statistics.mean if row.others else statistics.median)(times) / distance.unit


def rate(options: argparse.Namespace, target: Target, steps: Sequence[Step], clients: int, in_flight: int = 1) -> float:
    """Steps in a second."""
    words = [word for step in steps for word in (str(sum(LINES.get(str(request[0]), 1) for request in step)), encode(step).decode())]
    anywhere = {} if any(WATCH in step for step in steps) else {"STEPS_ANYWHERE": "yes"}
    command = [os.path.join(options.build, "bench", "steps"), str(target.port), str(options.seconds), str(clients), str(in_flight), *words]
    return float(subprocess.run(command, check=True, stdout=subprocess.PIPE, env=anywhere).stdout)


@contextlib.contextmanager
def targets(options: argparse.Namespace, distance: Distance, all_ways: bool = False) -> Iterator[list[Target]]:
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(far_kvd(options.build, distance, options.kvd or os.path.join(options.build, "kvd")))
        leader, other = cluster.wait_for_leader().plain_port, cluster.followers()[1].plain_port
        found = [Target("leader", leader, leader, other)]
        if all_ways:
            found.append(Target("gateway", stack.enter_context(Gateway(cluster)).client_port, leader, other))
            found.append(Target("follower", cluster.followers()[0].plain_port, leader, other))
        if ask(leader, "CONFIG", "GET", "leader-reads"):
            found.append(Target("lease", leader, leader, other, has_lease=True))
        try:
            primary = stack.enter_context(far_valkey(options.build, distance, find_valkey(options)[0]))
            found.append(Target("Valkey", primary, primary, primary, is_valkey=True))
        except NotInstalled as missing:
            print(missing)
        yield found


def show(title: object, cells: Sequence[object]) -> None:
    print("%-52s%s" % (title, "".join("%10.2f" % cell if isinstance(cell, float) else "%10s" % cell for cell in cells)), flush=True)


def show_units(options: argparse.Namespace) -> None:
    distance = Distance(10, 1)
    with targets(options, distance, all_ways=True) as found:
        show("units; %s" % distance, [target.title for target in found])
        for row in UNITS:
            show(row.title, [count_units(options, target, row, distance) for target in found])


def median_rates(options: argparse.Namespace, found: list[Target], steps: Sequence[Step], clients: int, in_flight: int = 1) -> list[float]:
    rounds = [[rate(options, target, target.adapt(steps), clients, in_flight) for target in found] for _ in range(options.rounds)]
    return [statistics.median(column) for column in zip(*rounds)]


def show_shares(options: argparse.Namespace) -> None:
    for distance in (Distance(10, 2), Distance(1, 1)):
        with targets(options, distance) as found:
            show("share of the limit; %s" % distance, [target.title for target in found])
            for title, steps, as_one in SHARES:
                show(title, [one / as_one * distance.unit / CLIENTS for one in median_rates(options, found, steps, CLIENTS)])


def show_connection(options: argparse.Namespace) -> None:
    distance = Distance(1, 1)
    with targets(options, distance, all_ways=True) as found:
        show("one connection, a second; %s" % distance, [target.title for target in found])
        pipeline = [[request for step in MIXED * 20 for request in step]]
        with others_send(options.build, found[-1], None, distance):
            show("100 in flight", [round(one) for one in median_rates(options, found, MIXED, 1, 100)])
            show("pipelines of 100, with one WAITAOF", [round(100 * one) for one in median_rates(options, found, pipeline, 1)])


def main() -> None:
    parts = {"units": show_units, "shares": show_shares, "connection": show_connection}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", default="build")
    parser.add_argument("--kvd", help="another kvd than that of --build")
    parser.add_argument("--valkey", help="its valkey-server")
    parser.add_argument("--parts", nargs="+", choices=parts, default=list(parts))
    parser.add_argument("--tries", type=int, default=15, help="for each count of units")
    parser.add_argument("--rounds", type=int, default=3, help="for each rate")
    parser.add_argument("--seconds", type=float, default=1.5, help="of each round")
    options = parser.parse_args()
    options.build = os.path.abspath(options.build)
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
