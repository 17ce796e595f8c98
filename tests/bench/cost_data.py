"""cost_data.py: seven kinds of made-up data, for the benchmarks of cost. Values mix fixed names, words and random tokens, as
applications' do. Keys come in no order."""
import base64
import dataclasses
import functools
import hashlib
import itertools
import json
import random
from collections.abc import Callable

Command = tuple[bytes, ...]

DRAW = random.Random(1)
WORDS = ["".join(DRAW.choice("tnsrhldcmfpgwb") + DRAW.choice("eaoiu") for _ in range(1 + rank.bit_length() // 4)) for rank in range(5000)]
WEIGHTS = list(itertools.accumulate(1 / (rank + 1) for rank in range(len(WORDS))))
DAY = b"86400"
POOL = 20011  # values of a kind; no system here finds the same one twice in what it compresses together


def words(draw: random.Random, count: int) -> str:
    return " ".join(draw.choices(WORDS, cum_weights=WEIGHTS, k=count))


def as_json(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


def token(number: int) -> bytes:
    return hashlib.md5(b"%d" % number).hexdigest().encode()


@functools.cache
def session(seed: int) -> bytes:
    """300 bytes to 3 kB."""
    draw = random.Random(seed)
    cart = [{"sku": draw.randbytes(8).hex(), "title": words(draw, 4), "quantity": draw.randint(1, 4), "price": draw.randrange(20000) / 100,
             "added_at": draw.randrange(1_790_000_000, 1_800_000_000)} for _ in range(int(3 * 10 ** draw.random()) - 3)]
    return as_json({"user_id": draw.randrange(10 ** 7), "email": words(draw, 2).replace(" ", ".") + "@example.org",
                    "csrf_token": base64.b64encode(draw.randbytes(66)).decode(), "ip": ".".join(map(str, draw.randbytes(4))),
                    "user_agent": f"Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/{draw.randint(120, 150)}.0",
                    "last_seen": draw.randrange(1_790_000_000, 1_800_000_000), "locale": "en", "cart": cart})


@functools.cache
def page(seed: int) -> bytes:
    draw = random.Random(seed)
    cards = (f'<article class="card card-{words(draw, 1)}"><h2 class="card-title"><a href="/items/{draw.randbytes(4).hex()}">{words(draw, 4)}</a>'
             f'</h2><p class="card-text">{words(draw, draw.randint(10, 45))}.</p><span class="price">{draw.randrange(20000) / 100}</span></article>\n'
             for _ in range(draw.randint(15, 112)))
    return f"<!DOCTYPE html><html><head><title>{words(draw, 6)}</title></head><body>{''.join(cards)}</body></html>".encode()


@functools.cache
def job_without_id(seed: int) -> bytes:
    draw = random.Random(seed)
    return as_json({"class": words(draw, 2).title().replace(" ", "") + "Worker", "queue": "default", "retry": True,
                    "args": [draw.randrange(10 ** 7), draw.randbytes(8).hex(), {"subject": words(draw, 8), "locale": "en"}],
                    "created_at": 1_798_000_000 + draw.random() * 1e5, "enqueued_at": 1_798_000_000 + draw.random() * 1e5})


def job(number: int) -> bytes:
    return b'{"jid":"%s",%s' % (token(number)[:24], job_without_id(number % POOL)[1:])


def small_hash(number: int, version: int) -> Command:
    return (b"HSET", b"user:" + token(number)[:12], b"name", WORDS[version % 4999].encode(), b"email", b"%s@example.org" % token(version)[:6],
            b"plan", b"free", b"visits", b"%d" % (version % 997), b"seen", b"%d" % (1_790_000_000 + version * 7919 % 10 ** 7))


@dataclasses.dataclass(frozen=True)
class Kind:
    title: str
    count: int  # of items whose space is measured
    write: Callable[[int, int], Command]  # of the number of a key, and that of a value


KINDS = {
    "session": Kind("A JSON session with `EX`", 400_000, lambda key, value: (b"SET", b"session:" + token(key), session(value % POOL), b"EX", DAY)),
    "page": Kind("A page of HTML with `EX`", 20_000, lambda key, value: (b"SET", b"page:" + token(key), page(value % 499), b"EX", DAY)),
    "list": Kind("A job in a list", 500_000, lambda key, value: (b"LPUSH", b"queue:%d" % key, job(value))),
    "sorted": Kind("A job in a sorted set", 300_000,
                   lambda key, value: (b"ZADD", b"schedule:%d" % key, b"%d" % (1_790_000_000 + int(token(value)[-6:], 16)), job(value))),
    "hash": Kind("A hash of 5 fields", 500_000, small_hash),
    "counter": Kind("A counter", 1_000_000, lambda key, value: (b"SET", b"hits:" + token(key)[:10], b"%d" % (value % 997))),
    "stream": Kind("An entry of a stream", 500_000,
                   lambda key, value: (b"XADD", b"events:%d" % key, b"*", b"type", WORDS[value % 7].encode(), b"user", token(value)[:12],
                                       b"path", b"/items/%s" % token(value)[12:], b"ms", b"%d" % (value * 7919 % 997))),
}
MANY_ITEMS = ("list", "sorted", "stream")  # in each key
