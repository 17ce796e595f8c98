"""tooz, by which OpenStack's services coordinate: groups, their members' capabilities, a leader, and a lock."""

import sys

from tooz import coordination

first, second = (coordination.get_coordinator("redis://%s:%s" % tuple(sys.argv[1:3]), name) for name in (b"first", b"second"))
for member in (first, second):
    member.start()

first.create_group(b"workers").get()
assert list(second.get_groups().get()) == [b"workers"]
first.join_group(b"workers", {"cores": 2}).get()
second.join_group(b"workers").get()
assert second.get_members(b"workers").get() == {b"first", b"second"}
first.update_capabilities(b"workers", {"cores": 4}).get()
assert second.get_member_capabilities(b"workers", b"first").get() == {"cores": 4}

leaders = []
for member in (first, second):
    member.watch_elected_as_leader(b"workers", lambda event: leaders.append(event.member_id))
    member.run_watchers()
assert leaders == [b"first"]

with first.get_lock(b"job"):
    assert not second.get_lock(b"job").acquire(blocking=False)

second.leave_group(b"workers").get()
assert first.get_members(b"workers").get() == {b"first"}
first.leave_group(b"workers").get()
first.delete_group(b"workers").get()
assert not second.get_groups().get()
for member in (first, second):
    member.stop()
