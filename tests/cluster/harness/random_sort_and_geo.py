"""random_sort_and_geo.py: SORT and the commands for places, with any options. Nothing is asked whose order Redis leaves open."""

import random

from random_collections import Request, some, spoiled

NUMBERS = [1, 2, 3, 10, 11, 20, -4, 1.5, "1e1", "0.25", 100, 7]


def things_to_sort(choose: random.Random) -> list[Request]:
    """Each number has a weight `w_*` that no other has; some have `v_*`, and a field in `h_*`."""
    weights = choose.sample(range(-50, 50), len(NUMBERS))
    return [
        ("RPUSH", "list", *choose.choices(NUMBERS, k=choose.choice([5, 20, 700]))), ("SADD", "set", *choose.sample(NUMBERS, 8)),
        ("ZADD", "zset", *(word for number in choose.sample(NUMBERS, 8) for word in (choose.randint(0, 3), number))),
        ("RPUSH", "words", "b", "", "a", "B", "ab", 10, 9, "a"), ("HSET", "hash", "f", 1), ("SET", "text", 1),
        *(("SET", f"w_{number}", weight) for number, weight in zip(NUMBERS, weights)),
        *(("SET", f"v_{number}", choose.randint(0, 3)) for number in choose.sample(NUMBERS, 7)),
        *(("HSET", f"h_{number}", "f", choose.randint(0, 3)) for number in choose.sample(NUMBERS, 7)),
    ]


def sort_command(choose: random.Random) -> Request:
    key = choose.choice(["list", "set", "zset"] * 4 + ["words", "words", "hash", "text", "none"])
    orders: list[Request] = [(), (), ("ALPHA",), ("BY", "w_*"), ("BY", "v_*"), ("by", "h_*->f"), ("BY", "h_*"), ("BY", "w_*->f")]
    if key != "words":
        orders.append(("BY", "w_*", "ALPHA"))
    if key != "set":
        orders.append(("BY", "nosort"))
    gets = [("GET", pattern) for pattern in choose.sample(["#", "v_*", "h_*->f", "h_*->", "h_*->g", "h_*", "text", "w_*_*"], 2)]
    options = some(choose, (choose.choice(["ASC", "desc", "DESC"]),), ("LIMIT", choose.randint(-1, 9), choose.randint(-1, 9)), *gets,
                   ("STORE", choose.choice(["sorted", "sorted", "other"])))
    wrong = choose.choice([()] * 30 + [("x",), ("LIMIT", 1), ("LIMIT", "x", 1), ("GET",), ("BY",), ("STORE",)])
    return (choose.choice(["SORT", "SORT", "SORT_RO"]), key, *choose.choice(orders), *options, *wrong)


class Places:
    """Around one point of the earth, which may be at the edge of the map."""

    def __init__(self, choose: random.Random) -> None:
        self.choose = choose
        self.centre = choose.choice([(13.4, 52.5), (0, 0), (179.9, -16), (-180, 70), (20, 84.9), (-70, -84)])
        # Redis misses places in large circles near a pole.
        self.degrees = choose.choice([0.01, 1, 10] if abs(self.centre[1]) < 20 else [0.01, 0.3])

    def point(self) -> Request:
        longitude, latitude = (value + self.choose.uniform(-self.degrees, self.degrees) for value in self.centre)
        return round((longitude + 180) % 360 - 180, 7), round(latitude if abs(latitude) < 85 else self.choose.uniform(-85, 85), 7)

    def member(self) -> str:
        return f"p{self.choose.randrange(150)}"

    def length(self, unit: str) -> float:
        metres = {"m": 1, "km": 1000, "ft": 0.3048, "mi": 1609.34}[unit.lower()]
        return round(self.choose.uniform(0, self.degrees * 150000) / metres, 3)

    def add(self, count: int, *flags: str) -> Request:
        return ("GEOADD", "places", *flags, *(word for _ in range(count) for word in (*self.point(), self.member())))

    def first(self) -> list[Request]:
        return [self.add(self.choose.choice([10, 200])), ("SET", "text", 1)]

    def search(self, key: str, unit: str) -> Request:
        choose = self.choose
        options = some(choose, (choose.choice(["ASC", "desc"]),), ("COUNT", choose.choice([1, 3, 20, 20, 0])))
        details = some(choose, ("WITHCOORD",), ("WITHDIST",), ("withhash",))
        origin = choose.choice([("FROMMEMBER", self.member()), ("FROMLONLAT", *self.point())])
        shape = choose.choice([("BYRADIUS", self.length(unit), unit), ("BYBOX", self.length(unit), self.length(unit), unit)])
        name = "GEORADIUS" + ("BYMEMBER" if origin[0] == "FROMMEMBER" else "") + choose.choice(["", "", "_RO"])
        ending = choose.choice([details, details, ("STORE", "found"), ("STOREDIST", "found"), ("STORE", "found", *details)])
        return choose.choice([
            ("GEOSEARCH", key, *origin, *shape, *options, *details), ("GEOSEARCH", key, *shape, *details, *origin, "COUNT", 1000, "ANY"),
            ("GEOSEARCHSTORE", "found", key, *origin, *shape, *options, *some(choose, ("STOREDIST",))),
            (name, key, *origin[1:], self.length(unit), unit, *options, *ending),
        ])

    def any(self) -> Request:
        choose = self.choose
        key, unit = choose.choice(["places"] * 15 + ["none", "text"]), choose.choice(["m", "km", "ft", "mi", "KM"])
        request = choose.choice([
            self.add(choose.randint(1, 3), *some(choose, ("NX",), ("XX",), ("CH",))), ("GEOADD", key, choose.choice([181, 0]), 85.06, "x"),
            ("GEOPOS", key, self.member(), self.member()), ("GEOHASH", key, self.member(), self.member()),
            ("GEODIST", key, self.member(), self.member(), *some(choose, (unit,))), ("ZRANGE", "found", 0, -1, "WITHSCORES"),
            *[self.search(key, unit)] * 6,
        ])
        return spoiled(choose, request) if choose.random() < 0.15 and "ANY" not in request else request
