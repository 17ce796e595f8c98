"""json_model.py: random JSON commands, with the RESP2 replies that a plain model of one document gives.

The document is lists and dictionaries. A path is drawn as text together with a function, which finds places: tuples of names and
indexes. Every place begins with 0, for the document is the only element of `box`.
"""

import copy
import json
import operator

NAMES = ["a", "b", "c", "dd", "", 'q"', "b\\", "x,]}", "é\n", "long" * 20]
NUMBERS = [0, 1, 2, -3, 2.0, 0.5, -1.25, 1234567, 2**53 + 1]
ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
TYPES = {dict: "object", list: "array", str: "string", int: "integer", float: "number", bool: "boolean", type(None): "null"}
REFUSED = "any error"


class Refused(Exception):
    pass


def text(value, **layout):
    return json.dumps(value, **{"ensure_ascii": False, "separators": (",", ":"), **layout}).encode()


def keys(value):
    return list(value) if isinstance(value, dict) else list(range(len(value))) if isinstance(value, list) else []


def is_number(value):
    return type(value) in (int, float)


def equal(a, b, is_strict=False):
    if type(a) is not type(b):
        return not is_strict and is_number(a) and is_number(b) and float(a) == float(b)
    return sorted(keys(a)) == sorted(keys(b)) and all(equal(a[k], b[k], is_strict) for k in keys(a)) if keys(a) else a == b


def holds(sign, a, b):
    if sign not in ORDERS:
        return equal(a, b)
    if type(a) is not type(b):
        return is_number(a) and is_number(b) and ORDERS[sign](float(a), float(b))
    return "=" in sign if a is None else not isinstance(a, (list, dict)) and ORDERS[sign](a, b)


def merged(value, patch):
    if not isinstance(patch, dict):
        return copy.deepcopy(patch)
    value = value if isinstance(value, dict) else {}
    for name, inner in patch.items():
        if inner is None:
            value.pop(name, None)
        else:
            value[name] = merged(value.get(name), inner)
    return value


def outermost(places):
    unique = dict.fromkeys(places)
    return [place for place in unique if not any(place[:n] in unique for n in range(len(place)))]


def clamp(index, count, most):
    return max(0, min(index + count if index < 0 else index, most))


def quoted(name):
    return '"%s"' % name.replace("\\", "\\\\").replace('"', '\\"')


def structure(value):
    if isinstance(value, dict):
        return ["{"] + [part for name in value for part in (name.encode(), structure(value[name]))]
    if isinstance(value, list):
        return ["["] + [structure(inner) for inner in value]
    if isinstance(value, float):
        return (str(int(value)) if value.is_integer() and value else repr(value).removesuffix(".0")).encode()
    return value.encode() if isinstance(value, str) else text(value).decode() if isinstance(value, bool) else value


class Model:
    def __init__(self, random, key, string_size):
        self.random, self.key, self.string_size = random, key, string_size
        self.box = []

    def at(self, place):
        value = self.box
        for key in place:
            if key not in keys(value):
                raise LookupError
            value = value[key]
        return value

    # ---- values and paths ----

    def value(self, depth):
        draw = self.random
        if depth > 0 and draw.random() < 0.8:
            members = [self.value(depth - 1) for _ in range(draw.randrange(6))]
            return members if draw.random() < 0.5 else {draw.choice(NAMES): member for member in members}
        return self.string() if draw.random() < 0.3 else draw.choice(NUMBERS + [True, False, None, None, "a"])

    def string(self):
        return "".join(self.random.choices('ab"\\,[]{}:\n\x01é🐝', k=self.random.randrange(self.string_size)))

    def spelled(self, value):
        return text(value, ensure_ascii=self.random.random() < 0.5, indent=self.random.choice([None, 1]))

    def inside(self, place):
        return [place] + [inner for key in keys(self.at(place)) for inner in self.inside(place + (key,))]

    def operand(self, sample):
        if self.random.random() < 0.3:
            literal = self.random.choice(NUMBERS + [True, None, "a", "b\\"])
            return text(literal).decode(), lambda place: [literal]
        is_here = self.random.random() < 0.8
        written, find, _ = self.steps(sample if is_here else (0,), self.random.randrange(2))
        return "$@"[is_here] + written, lambda place: [self.at(found) for found in find(place if is_here else (0,))]

    def test(self, sample):
        sign = self.random.choice(["", "==", "==", "!=", "&&", "||", *ORDERS])
        (one, left), (other, right) = ((self.test if sign in ("&&", "||") else self.operand)(sample) for _ in range(2))
        if sign in ("&&", "||"):
            return f"({one} {sign} {other})", lambda place: (all if sign == "&&" else any)((left(place), right(place)))
        if not sign:
            return one, left
        return one + sign + other, lambda place: any(holds(sign, a, b) for b in right(place) for a in left(place)) != (sign == "!=")

    def step(self, sample):
        """Its text, what it chooses of a place, and its name or index if it has just one. Mostly it fits the sample."""
        draw, value = self.random, self.at(sample)
        kind, count = draw.random(), draw.choice([1, 1, 1, 3])
        if kind < 0.15:
            return draw.choice([".*", "[*]"]), lambda place: keys(self.at(place)), None
        if kind < 0.25:
            written, passes = self.test(sample + tuple(keys(value)[:1]))
            return f"[?({written})]", lambda place: [key for key in keys(self.at(place)) if passes(place + (key,))], None
        if not isinstance(value, list):
            names = draw.choices(keys(value) * 8 + NAMES, k=count)
            written = "." + names[0] if count == 1 and names[0].isalpha() else "[%s]" % ",".join(map(quoted, names))
            return written, lambda place: names, names[0] if count == 1 else None
        indexes = [draw.randint(-len(value) - 1, len(value)) for _ in range(count)]
        if kind < 0.45:
            ends = [draw.choice([None, draw.randint(-6, 6)]) for _ in range(2)] + [draw.randint(1, 3)]
            return "[%s]" % ":".join(map(str, ends)).replace("None", ""), lambda place: range(len(keys(self.at(place))))[slice(*ends)], None
        return str(indexes), lambda place: [clamp(i, len(keys(self.at(place))), 9999) for i in indexes], indexes[0] if count == 1 else None

    def steps(self, sample, count):
        written, steps, singles = "", [], []

        def find(start, length=None):
            places = [start]
            for descends, choose in steps[:length]:
                places = [inner for place in places for inner in self.inside(place)] if descends else places
                places = [place + (key,) for place in places for key in choose(place) if key in keys(self.at(place))]
            return places
        for _ in range(count):
            part, choose, single = self.step(self.random.choice(find(sample) or [sample]))
            descends = self.random.random() < (0.1 if count == 1 else 0.2)
            written += ".." + part.removeprefix(".") if descends else part
            steps.append((descends, choose))
            singles.append(None if descends else single)
        return written, find, singles

    # ---- commands: each adds its arguments to `words`, and returns its reply ----

    def path(self):
        written, self.find, self.singles = self.steps((0,), self.random.choice([0, 1, 1, 1, 2, 2, 2, 2, 3, 3]))
        self.is_legacy = self.random.random() < 0.25
        self.words += [self.key, (written or ".") if self.is_legacy else "$" + written]
        return self.find((0,))

    def read(self, places, kind, answer, is_lenient=False):
        answers = [answer(self.at(place)) if isinstance(self.at(place), kind) else None for place in places]
        if self.is_legacy and not (isinstance(self.at(places[0]), kind) if places else is_lenient):
            raise Refused
        return (answers + [None])[0] if self.is_legacy else answers

    def write(self, places, kinds, change):
        """change() returns a new value and the answer. Inner values change first, but answers are of the document as it was."""
        fitting = [place for place in places if type(self.at(place)) in kinds]
        answers = {place: change(self.at(place))[1] for place in fitting}
        if self.is_legacy and not fitting:
            raise Refused
        for place in sorted(answers, key=len, reverse=True):
            self.at(place[:-1])[place[-1]] = copy.deepcopy(change(self.at(place))[0])
        return answers[fitting[-1]] if self.is_legacy else [answers.get(place) for place in places]

    def describe(self, name):
        places = self.path()
        if name == "GET":
            layout = self.random.choice([{}, {"indent": "\t", "separators": (",", ": ")}])
            self.words += ["INDENT", "\t", "NEWLINE", "\n", "SPACE", " "] if layout else []
            return text(self.read(places, object, lambda value: value), **layout)
        return self.read(places, *{
            "TYPE": (object, lambda value: TYPES[type(value)].encode(), True), "RESP": (object, structure), "ARRLEN": (list, len),
            "STRLEN": (str, lambda value: len(value.encode())), "OBJLEN": (dict, len, True),
            "OBJKEYS": (dict, lambda value: [key.encode() for key in value], True)}[name])

    def places_to_set(self, condition):
        """Returns the value, its places, and whether they are new. The places are None after an error."""
        places, value = self.path(), self.value(self.random.randrange(3) if self.singles else 3)
        self.words += [self.spelled(value), *condition]
        if condition == ["XX"] or (places and not condition):
            return value, places, False
        if None in self.singles or (not places and isinstance(self.singles[-1], int)):
            return value, None, False
        parents = [] if places else self.find((0,), -1)
        return value, [place + (self.singles[-1],) for place in parents if isinstance(self.at(place), dict)], True

    def set(self, name):
        condition = self.random.choice([[], [], [], ["NX"], ["XX"]]) if name == "SET" else []
        triples = [self.places_to_set(condition) for _ in range(3 if name == "MSET" else 1)]
        if any(places is None for _, places, _ in triples):
            raise Refused
        for value, places, is_new in triples:
            merges = name == "MERGE" and isinstance(value, dict) and not is_new
            for place in sorted(dict.fromkeys(places), key=len) if merges else outermost(places):
                try:
                    parent = self.at(place[:-1])
                except LookupError:
                    continue
                if isinstance(parent, dict) if is_new else place[-1] in keys(parent):
                    parent[place[-1]] = merged(parent[place[-1]], value) if merges else copy.deepcopy(value)
        return "OK" if name == "MSET" or triples[0][1] else None

    def remove(self, name):
        places = outermost(self.path())
        if name == "CLEAR":
            places = [place for place in places if type(self.at(place)) in (int, float, list, dict) and self.at(place)]
        for place in sorted(places, reverse=True):
            parent, value = self.at(place[:-1]), self.at(place)
            if name == "DEL":
                del parent[place[-1]]
            else:
                parent[place[-1]] = 0 if is_number(value) else type(value)()
        return len(places)

    def scalar(self, name):
        places, by, tail = self.path(), self.random.choice([1, -1, 0, 0.5, 1.0]), self.string()
        if name == "TOGGLE":
            return self.write(places, [bool], lambda old: (not old, text(not old) if self.is_legacy else int(not old)))
        if name == "STRAPPEND":
            self.words.append(self.spelled(tail))
            return self.write(places, [str], lambda old: (old + tail, len((old + tail).encode())))
        self.words.append(text(by))
        return text(self.write(places, [int, float], lambda old: [old + by if name == "NUMINCRBY" else old * by] * 2))

    def array(self, name):
        places, one, other = self.path(), self.random.randint(-4, 4), self.random.randint(-4, 6)
        values = [self.value(self.random.randrange(3)) for _ in range(self.random.randint(1, 3))]
        wanted = self.at(self.random.choice(self.inside(places[0])[:4])) if places else 1
        self.words += {"ARRAPPEND": map(self.spelled, values), "ARRINSERT": [one, *map(self.spelled, values)], "ARRPOP": [one],
                       "ARRTRIM": [one, other], "ARRINDEX": [text(wanted, sort_keys=True), one, other]}[name]

        def search(old):
            among = keys(old)[clamp(one, len(old), len(old) - 1):other or None]
            return next((i for i in among if equal(old[i], wanted, True)), -1)

        def change(old):
            count = len(old)
            if name == "ARRPOP":
                at = clamp(one, count, count - 1)
                return old[:at] + old[at + 1:], text(old[at]) if old else None
            if name == "ARRINSERT" and abs(one) > count:
                raise Refused
            new = {"ARRAPPEND": old + values, "ARRINSERT": old[:one] + values + old[one:],
                   "ARRTRIM": old[one:clamp(other, count, count - 1) + 1]}[name]
            return new, len(new)
        return self.read(places, list, search) if name == "ARRINDEX" else self.write(places, [list], change)

    def next(self):
        """A command and its reply."""
        if not self.box or not 8 < len(self.inside((0,))) < 200 and self.random.random() < 0.5:
            self.box = [self.value(4)]
            return ["JSON.SET", self.key, "$", self.spelled(self.box[0])], "OK"
        run, names = self.random.choice([
            (self.describe, "GET GET GET TYPE RESP ARRLEN STRLEN OBJLEN OBJKEYS"), (self.set, "SET MERGE MSET"), (self.set, "MERGE MSET"),
            (self.remove, "DEL DEL CLEAR"), (self.scalar, "TOGGLE STRAPPEND NUMINCRBY NUMMULTBY"),
            (self.array, "ARRAPPEND ARRINSERT ARRPOP ARRTRIM ARRINDEX")])
        name = self.random.choice(names.split())
        self.words = ["JSON." + name]
        try:
            return self.words, run(name)
        except Refused:
            return self.words, REFUSED

    def whole(self):
        return ["JSON.GET", self.key], text(self.box[0]) if self.box else None
