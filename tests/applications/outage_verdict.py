"""outage_verdict.py: compares what callers were told, what the taps saw, and what is in the data. README.md has the rules.

A finding is a fault, unless the recorded times show that it is one of the exceptions.
"""

import collections
import dataclasses
import math
import re

from stand_ins import stays_after, timeout_of

IN_FLIGHT = "in flight"
SLOW_REPLY = "slow reply"
LATE_WRITE = "late write"
UNACKNOWLEDGED = "not acknowledged"
REDISSON_ERROR = "Redisson's error"
SUBSCRIBER = "subscriber"
EXCEPTIONS = (IN_FLIGHT, SLOW_REPLY, LATE_WRITE, UNACKNOWLEDGED, REDISSON_ERROR, SUBSCRIBER)

POPS = ("RPOP", "BRPOP", "LPOP", "BLPOP")
REFUSALS = ("CLUSTERDOWN", "TRYAGAIN", "NOSCRIPT", "EXECABORT")  # the command has not run
POPS_ARE_REFUSED = ("GLIDE", "redis-rs, async", "StackExchange.Redis", "Lettuce")
RETURN_JOBS = {"Celery": 10, "asynq": 20}  # in an outage of so many seconds, they may return a job that they could not acknowledge
SUBSCRIBERS_S, CLOSE_S = 9, 59  # the gateway's clock starts at its last contact, up to a second before the fault


@dataclasses.dataclass
class Outage:
    name: str
    began_at: float
    struck_at: float  # the fault was complete
    doubt_ends_at: float  # what was sent later cannot have reached a majority
    healed_at: float
    served_at: float = math.inf  # the gateway had a leader again


def numbers_in(value):
    return {int(word) for word in re.findall(r"(?<!\d)7000\d{5}(?!\d)", repr(value))}


class Verdict:
    """counts: for each client. faults, exceptions: a sentence for each."""

    def __init__(self, clients, outages, attachments, connection):
        self.outages, self.connection = outages, connection
        self.counts = {client.name: collections.Counter(calls=client.calls, failed=client.failed_calls) for client in clients}
        self.faults, self.exceptions = [], []
        for client in clients:
            for wire in client.tap.wires:
                wire.read_record()
        requests = {client: [request for wire in client.tap.wires for request in wire.requests] for client in clients}
        counted = [request for own in requests.values() for request in own if request.name == "INCR" and isinstance(request.reply, int)]
        for outage in outages:
            signs = attachments + [request.answered_at for request in counted if request.sent_at > outage.struck_at]
            outage.served_at = min((moment for moment in signs if moment > outage.healed_at), default=math.inf)
        for self.client in clients:
            self.requests = sorted(requests[self.client], key=lambda request: request.sent_at)
            self.judge_client()

    def judge_client(self):
        self.attempts = collections.defaultdict(list)  # for each number, the requests that may have run with it
        self.deliveries = collections.defaultdict(list)  # for each job, the pops whose reply has it
        self.usual_errors = set()
        for request in self.requests:
            if not request.is_queued and request.error not in REFUSALS:
                for number in numbers_in(request.text):
                    self.attempts[number].append(request)
            for job in numbers_in(request.reply) if request.name in POPS else ():
                self.deliveries[job].append(request)
            if request.error:
                self.judge_error(request)
        for problem in self.client.problems:
            self.note(None, problem)
        for wire in self.client.tap.wires:
            if wire.closed_by == "gateway":
                self.judge_close(wire)
        counts = self.connection.pipeline([("MGET", *keys) for keys, _ in self.client.writes.values()])
        for (number, (_, is_acknowledged)), values in zip(self.client.writes.items(), counts):
            self.judge_write(number, is_acknowledged, [int(value or 0) for value in values])
        self.judge_jobs()

    # ---- evidence ----

    def outage_at(self, moment):
        """The last one that had begun."""
        return next((outage for outage in reversed(self.outages) if outage.began_at <= moment), None)

    def given_up_at(self, request):
        """When its caller stopped waiting for it. None: the caller has had no timeout."""
        habits, wire = self.client.habits, request.wire
        if habits and stays_after(habits, request.words):
            # A call that has waited for its connection's greeting ends sooner.
            return min(request.sent_at + timeout_of(habits, request.words), request.answered_at or math.inf)
        if wire.closed_by == "client" and (request.answered_at is None or request is wire.requests[-1]):
            return wire.closed_at
        return None

    def excuse(self, request, possible_at=0):
        """Why no server could keep a request from running, though its caller gave up. It could not run before `possible_at`."""
        moment = self.given_up_at(request)
        if moment is None or moment < possible_at:
            return None
        outage = self.outage_at(moment)
        if not outage or moment > outage.served_at:
            return None if outage and self.was_held(request, outage, moment) else SLOW_REPLY
        return IN_FLIGHT if max(request.sent_at, possible_at) < outage.doubt_ends_at else None

    def was_held(self, request, outage, moment):
        """Whether a pop was still behind requests of the outage. Then the gateway had not sent it, and could have refused it."""
        return request.name in POPS and any(
            other.sent_at < min(request.sent_at, outage.served_at) - 0.5 and (other.answered_at or 0) > moment
            for other in request.wire.requests)

    def has_outlasted_outage(self, request):
        """Whether its connection was still open when the gateway could send it."""
        if request.answered_at:
            return not request.error
        outage = self.outage_at(request.sent_at)
        return bool(outage) and request.wire.closed_by == "client" and request.wire.closed_at > outage.served_at

    def when(self, moment):
        outage = self.outage_at(moment + 1)
        if not outage:
            return "before the outages"
        return "at %+.3f s of %s (served at %.3f)" % (moment - outage.began_at, outage.name, outage.served_at - outage.began_at)

    def story(self, *requests):
        def of(request):
            wire, end = request.wire, "no reply"
            if request.answered_at:
                end = "%.40r after %.3f s" % (request.reply, request.answered_at - request.sent_at)
            elif wire.closed_at:
                end = "closed by the %s after %.3f s" % (wire.closed_by, wire.closed_at - request.sent_at)
            return "%s sent %s: %s" % (request.name, self.when(request.sent_at), end)

        return "; ".join(map(of, requests))

    def note(self, exception, text):
        """Without an exception, it is a fault."""
        self.counts[self.client.name][exception or "faults"] += 1
        if not exception:
            self.faults.append("%s: %s" % (self.client.name, text))
        elif exception in (IN_FLIGHT, SLOW_REPLY, UNACKNOWLEDGED):
            self.exceptions.append("%s, %s: %s" % (self.client.name, exception, text))

    # ---- rules ----

    def judge_error(self, request):
        name, outage = self.client.name, self.outage_at(request.answered_at)
        if request.error == "ERR" and not outage:  # libraries try commands that a server may lack
            self.usual_errors.add((request.name, request.reply))
        if (request.name, request.reply) in self.usual_errors or (request.name, request.error) == ("EVALSHA", "NOSCRIPT"):
            return
        if name == "Redisson" and request.error in ("CLUSTERDOWN", "UNKNOWN", "EXECABORT") and outage:
            self.note(REDISSON_ERROR, self.story(request))
        elif not (name in POPS_ARE_REFUSED and (request.name, request.error) == ("RPOP", "TRYAGAIN")):
            self.note(None, "an error reply: " + self.story(request))

    def judge_close(self, wire):
        outage, waiting = self.outage_at(wire.closed_at), wire.unanswered()
        text = "%s. Its last requests: %s" % (self.when(wire.closed_at), self.story(*wire.requests[-6:]))
        marks = [request.name for request in wire.requests if request.answered_at and (request.name == "EXEC" or not request.error)]
        marks = [name for name in marks if name in ("MULTI", "WATCH", "EXEC", "DISCARD", "UNWATCH")]
        is_worker = any(request.name in ("BRPOP", "BLPOP") for request in waiting[:1] or wire.requests[-1:]) and any(
            other.subscribes and other.closed_by == "gateway" and self.outage_at(other.closed_at) is outage for other in self.client.tap.wires)
        lasted_s = min(wire.closed_at, outage.served_at) - outage.began_at if outage else 0
        if marks[-1:] in (["MULTI"], ["WATCH"]):
            self.note(None, "closed inside a transaction " + text)
        elif (wire.subscribes or is_worker) and lasted_s >= SUBSCRIBERS_S:
            self.note(SUBSCRIBER, text)
        elif lasted_s < CLOSE_S or all(request.name == "GET" for request in waiting):
            self.note(None, "closed " + text)

    def judge_runs(self, what, runs, attempts, is_acknowledged):
        """Each run but one needs an attempt that was given up, and has an excuse."""
        excuses = sorted(filter(None, map(self.excuse, attempts[:-1] if is_acknowledged else attempts)))
        for excuse in (excuses + [None] * runs)[:max(0, min(runs, len(attempts)) - 1)]:
            self.note(excuse, "%s ran %d times: %s" % (what, runs, self.story(*attempts)))

    def judge_write(self, number, is_acknowledged, counts):
        runs, attempts = counts[0], self.attempts[number]
        if len(set(counts)) > 1:
            self.note(None, "a part of a transaction ran alone, %s: %s" % (counts, self.story(*attempts)))
        elif runs < is_acknowledged or runs > len(attempts):
            self.note(None, "a write ran %d times: %s" % (runs, self.story(*attempts)))
        elif runs > 1:
            self.judge_runs("a write", runs, attempts, is_acknowledged)
        elif runs == 1 and not is_acknowledged:
            stayed = self.client.habits and self.client.habits.stays and any(map(self.has_outlasted_outage, attempts))
            excuse = LATE_WRITE if stayed else next(filter(None, map(self.excuse, attempts)), None)
            self.note(excuse, "a write ran, though its call had failed: " + self.story(*attempts))

    def judge_jobs(self):
        client = self.client
        queues = {queue for queue, _ in client.pushed_at.values() if queue}
        left = {int(job) for queue in queues for job in self.connection.command("LRANGE", queue, 0, -1)}
        silent = [request for request in self.requests if request.name in POPS and (not request.answered_at or request.error == "UNKNOWN")]
        for job in sorted(client.acknowledged - left - set(client.taken_at)):
            queue, pushed_at = client.pushed_at[job]
            pops = self.deliveries[job] or self.suspects(job, silent)
            excuse, pop = next(((excuse, pop) for pop in pops if (excuse := self.excuse(pop, pushed_at))), (None, None))
            silent = [other for other in silent if other is not pop]
            push = ", pushed " + self.when(pushed_at) if pushed_at else ""
            self.note(excuse, "a job is lost%s: %s" % (push, self.story(*([pop] if pop else pops[:3]))))
        for job, moments in client.taken_at.items():
            if len(moments) + (job in left) > 1:
                self.judge_repeated_job(job, moments, len(moments) + (job in left))

    def suspects(self, job, silent):
        """The pops without a known outcome that may have taken a job. Jobs leave their queue in the order of their numbers."""
        queue, pushed_at = self.client.pushed_at[job]
        others = {other: pops[0] for other, pops in self.deliveries.items() if pops and self.client.pushed_at[other][0] == queue}
        after = max([pushed_at, *(pop.sent_at for other, pop in others.items() if other < job)])
        before = min([math.inf, *(pop.answered_at for other, pop in others.items() if other > job)])
        return [pop for pop in silent if (not queue or pop.words[1] == queue.encode()) and pop.sent_at < before
                and (pop.wire.closed_at or math.inf) > after]

    def judge_repeated_job(self, job, moments, runs):
        # A worker's requests may have the number too. A push that is sent again has the same bytes as the first.
        pushes = [request for request in self.attempts[job] if request.text == self.attempts[job][0].text]
        self.judge_runs("a job", runs, pushes, job in self.client.acknowledged)
        for _ in range(runs - max(1, len(pushes))):
            outage = self.outage_at(moments[0] + 1)
            was_running = outage and moments[0] < outage.served_at and self.client.pushed_at[job][1] < outage.struck_at
            is_returned = was_running and outage.served_at - outage.began_at >= RETURN_JOBS.get(self.client.name, math.inf)
            self.note(UNACKNOWLEDGED if is_returned else None, "a job ran " + " and ".join(map(self.when, moments)))
