"""false_clock.py: a clock for nodes that a test sets."""

import glob
import os
import time


class Clock:
    """The wall clock of all nodes of a cluster, by libfaketime; their monotonic clocks are the machine's.

    With `time_passes`, the monotonic clocks move too. A node then does not see a clock that was set, and writes nothing."""

    def __init__(self, offset, time_passes=False):
        self.keeps_monotonic = int(not time_passes)
        self.offset = offset
        self.path = None

    def configure(self, cluster):
        self.path = os.path.join(cluster.directory, "clock")
        self.set(self.offset)
        library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        for node in cluster.nodes:
            node.prefix = ["env", "LD_PRELOAD=" + library[0], "FAKETIME_TIMESTAMP_FILE=" + self.path, "FAKETIME_NO_CACHE=1",
                           "DONT_FAKE_MONOTONIC=%d" % self.keeps_monotonic, "FAKETIME_DONT_FAKE_MONOTONIC=%d" % self.keeps_monotonic]

    def set(self, offset):
        self.offset = offset
        with open(self.path + ".new", "w") as file:
            file.write("%+d\n" % offset)
        os.replace(self.path + ".new", self.path)

    def now(self):
        return int(time.time()) + self.offset
