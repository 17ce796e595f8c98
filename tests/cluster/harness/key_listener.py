"""key_listener.py: a subscriber of all keyspace notifications."""

import itertools

from resp import Connection

CONFIG_GET = ("CONFIG", "GET", "notify-keyspace-events")
marks = itertools.count()


def config_set(classes):
    return ("CONFIG", "SET", "notify-keyspace-events", classes)


def set_mark(connection, classes=None):
    """Causes an event behind all earlier ones, whichever classes are set. Returns its key. redis-server does not tell all of them."""
    mark, classes = "mark:%d" % next(marks), classes or connection.command(*CONFIG_GET)[1]
    replies = connection.pipeline([("MULTI",), config_set("E$"), ("SET", mark, 1), config_set(""), ("DEL", mark), config_set(classes), ("EXEC",)])
    assert replies[-1] == ["OK", "OK", "OK", 1, "OK"], replies
    return mark


class KeyListener(Connection):
    def __init__(self, address):
        super().__init__(address, 60)
        assert self.command("PSUBSCRIBE", "__key*") == [b"psubscribe", b"__key*", 1]

    def next(self):
        """Channel and message."""
        return tuple(word.decode("latin-1") for word in self.read_reply()[2:])

    def until(self, mark):
        """All before that of set_mark()."""
        return list(itertools.takewhile(lambda event: event[1] != mark, iter(self.next, None)))
