"""no_command.py: the rows of advice that name no command which ends the trouble, each with its reason."""

LOOK = "it only says where to look: what to do depends on what is found there"
HARDWARE = "it takes other hardware, or a change of the machine that is no command of ours"
ASK = "it only says whom to ask: the trouble itself has another row there"
CASES = "only a node of 0.6.0 gives no exact case; each case has a row of its own"

REASONS = {
    "look-for-cause": LOOK,
    "read-logs": LOOK,
    "read-error": LOOK,
    "check-archive": LOOK,
    "check-uploads": LOOK,
    "check-gateway": LOOK,
    "check-standby": LOOK,
    "check-address": LOOK,
    "secret-is-odd": LOOK,
    "only-this-machine": LOOK,
    "gateway-locked-out": LOOK,
    "gateway-cannot-connect": LOOK,
    "certificate-is-not-valid": CASES,
    "certificate-expires-soon": CASES,
    "run-status": ASK,
    "use-ssd": HARDWARE,
    "use-local-disk": HARDWARE,
    "even-out-memory": HARDWARE,
    "run-time-service": HARDWARE,
    "check-disk": "the node repairs itself; the check is against the next damage",
    "salvage-old-node": "its commands save writes, and end nothing; tests/cluster/faults/test_lost_majority.py runs them",
    "replace-later": "nothing can be done now; with a majority, the row `replace` takes its place",
    "password-is-odd": "it only states a doubt: the password may be meant as it is",
    "little-memory": "it only states a risk",
}
