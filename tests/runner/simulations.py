"""simulations.py: the jobs of the simulator. Their seeds are always the same: `make soak` tries new ones."""

from .builds import ASAN, CLANG, FAST_COMPILER, FAST_HEAP, SANITIZERS, SIMULATOR, TOOLS
from .jobs import Job
from .report import LOGS
from .verdicts import by_closing_line

KVSIM = "build/kvsim"
SEEDS_IN_JOB = 10
SHORT_SEEDS = 20
FIXED_SEEDS = 260
MUTANTS_IN_TURN = 4
# Each has found a fault of kvd or of a check that hardly any other seed shows.
RARE_SEEDS = (1798553603100, 1798553603211, 1798552666447, 1798559598057, 1798559598175, 1798559599236, 1798561164949,
              1798565326833, 1798565326915, 1798573286903, 1798573289119, 1798573290451,
              1798584987041, 1798584989049, 1798588464107, 1798590242237, 1798598038173,
              1798598374773, 1798598375985, 1798700000016)
LATER_RARE_SEEDS = (1798757530423, 1798757530889, 1798757531009, 1798760001037, 1798767506645, 1798770109423, 1798770746778,
                    1798771808342, 1798771808417, 1798776536020, 1798780589475, 1798782492483, 1798782758315, 1798851540587,
                    1798851541559, 1798851543238)
# Nothing fails in these runs, so no job may be lost or repeated. Drawn knobs are hardly ever like that.
PLANNED_CHANGES = ("workers=5 push_ms=10 clients=1 think_ms=400 duration_ms=4000 snapshots=1 changes_per_minute=120 "
                   "shutdowns_per_minute=20 transfers_per_minute=30")
WORKERS_THAT_LEAVE = ("workers=8 push_ms=10 clients=1 think_ms=400 duration_ms=4000 gateway_percent=100 worker_breaks_percent=60 "
                      "crashes_per_minute=120 crashes_in_turns_percent=100 down_ms=10 delay_us=30 disk_us=10000 transfers_per_minute=200")
NODES_THAT_STOP = ("workers=8 push_ms=10 clients=1 think_ms=400 duration_ms=4000 gateway_percent=100 shutdowns_per_minute=80 down_ms=10 "
                   "disk_us=10000 delay_us=5000")
POLLERS = ("gateway_clients=8 pollers=6 clients=1 think_ms=400 crashes_per_minute=60 crashes_in_turns_percent=50 down_ms=10 "
           "transfers_per_minute=30")
FAN_OUT = "fan_out_kib=2048 clients=1 think_ms=400 duration_ms=3000"
LIBRARIES = "impatient_clients=4 clients=1 think_ms=400"
PREFERRED_LEADERS = "priorities=9 clients=2 think_ms=100 duration_ms=24000 crashes_per_minute=10 partitions_per_minute=6"


def simulate(title: str, seeds: str, knobs: str = "", *options: str) -> Job:
    settings = [word for knob in knobs.split() for word in ("--set", knob)]
    return Job(title, [KVSIM, "--jobs", "1", "--run-seconds", "1800", "--seeds", seeds, *options, *settings], [SIMULATOR], by_closing_line,
               FAST_HEAP, is_background=True)


def drawn(first: int, last: int, *options: str) -> list[Job]:
    return [simulate(f"seeds from {begin} on", f"{begin}:{SEEDS_IN_JOB}", "", *options) for begin in range(first, last, SEEDS_IN_JOB)]


def check(title: str, command: str, *needs: Job) -> Job:
    environment = FAST_COMPILER if command.startswith("mutants/") else SANITIZERS | FAST_HEAP
    return Job(title, ("tests/sim/" + command).split(), [SIMULATOR, *needs], environment=environment, is_background=True)


def short() -> list[Job]:
    return [*drawn(1, SHORT_SEEDS), check("scenarios", f"check-scenarios {KVSIM}")]


def rest() -> list[Job]:
    features = LOGS / "simulator-features"
    features.unlink(missing_ok=True)
    seeds = drawn(SHORT_SEEDS + 1, FIXED_SEEDS, "--keep-features", str(features))
    return [
        *seeds,
        *(simulate(f"seed {seed}", f"{seed}:1", "impatient_clients=0 module_clients=0") for seed in RARE_SEEDS),
        *(simulate(f"seed {seed}", f"{seed}:1", "module_clients=0 blackout_ms=0") for seed in LATER_RARE_SEEDS),
        simulate("clocks that have drifted apart", "1798884888686:1"),
        simulate("a small map whose free pages are scattered", "1798906806190:1"),
        simulate("workers that leave their gateway", "1:10", WORKERS_THAT_LEAVE, "--neutral"),
        simulate("workers beside planned changes", "1:10", PLANNED_CHANGES + " doubts=0", "--neutral"),
        simulate("workers in doubt beside planned changes", "1:10", PLANNED_CHANGES + " doubts=1", "--neutral"),
        simulate("workers that poll", "1:10", POLLERS, "--neutral"),
        simulate("libraries in outages", "1:6", LIBRARIES + " blackout_ms=4000", "--neutral"),
        simulate("libraries in outages of 70 s", "1:2", LIBRARIES + " long_blackouts=1 duration_ms=4000", "--neutral"),
        simulate("writes that are multiplied", "1:2", FAN_OUT, "--neutral"),
        simulate("workers whose nodes stop", "260:10", NODES_THAT_STOP, "--neutral"),
        simulate("preferred leaders that fail", "1:6", PREFERRED_LEADERS, "--neutral"),
        simulate("false alarms", "11:6", "snapshots=1 sites=0 repairs_per_minute=60"),
        simulate("writes that meet false alarms", "4:6", "snapshots=1 sites=0 repairs_per_minute=100 cold_data=1"),
        simulate("damage", "1:40", "damage=1 damage_per_minute=60", "--neutral"),
        simulate("damage beside other faults", "1:14", "snapshots=1 damage=1"),
        simulate("damage that a compaction copies", "260:1", "snapshots=1 damage=1"),
        simulate("an archive that meets damage", "1799159160009:1", "snapshots=1 damage=1 standstills=2"),
        simulate("a wrong value in the only copy", "1799461060288:1", "snapshots=1 damage=1"),
        simulate("an election while a copy is installed", "1799461060451:1", "snapshots=1 damage=1"),
        simulate("a message that comes after its node has stopped waiting", "1799477345325:1"),
        simulate("a cluster that is slow to fill its cache", "1799436750226:1", "blackout_ms=0"),
        simulate("long replies while an entry is applied in slices", "1799444253683:1"),
        simulate("a login at a node that replays its log", "1799523175267:1"),
        simulate("a node that wakes just when its requests are looked at", "1799527440010:1", "snapshots=1 damage=1"),
        simulate("a blocking pop whose connection was being restored", "1799527667138:1", "snapshots=1 damage=1"),
        simulate("old values behind a damaged key, after a restart", "1799537518134:1", "snapshots=1 damage=1"),
        simulate("a push to a client that gives up", "1799538241147:1", "snapshots=1 damage=1"),
        simulate("clients that give up behind a gateway's backlog", "1799538241211:1", "snapshots=1 damage=1"),
        simulate("many short backlogs at a gateway", "1799539563205:1"),
        simulate("a frozen node reads an old log time", "1799547256454:1"),
        simulate("a log that grows faster than the scrub reads", "1799549937199:1", "snapshots=1 damage=1"),
        simulate("a read at a follower that catches up", "1799554482190:1"),
        simulate("a full log, and no snapshots", "1799555092308:1"),
        simulate("a write behind a blocking pop, in a backlog", "1799562601225:1"),
        simulate("reads behind rounds that fail", "1799565311106:1"),
        simulate("a slow snapshot fills a small map", "1799565310406:1"),
        simulate("a gateway that stops in an outage", "1799564641308:1", "snapshots=1 damage=1"),
        simulate("the status while writes wait", "1:12", "status_writers=4 duration_ms=20000 clients=1 think_ms=200", "--neutral"),
        simulate("two sites", "1:20", "sites=1 snapshots=1"),
        simulate("the old majority comes back", "1:20", "forced=1"),
        check("mutants apply and compile", "mutants/run --check"),
        check("some mutants are killed", f"mutants/run --in-turn {MUTANTS_IN_TURN} --clean-seeds 1", TOOLS),
        check("determinism, clang and asan too; the canary", f"check-determinism {KVSIM} build-clang/kvsim build-asan/kvsim", CLANG, ASAN),
        check("the manual's scenario", f"check-manual {KVSIM}"),
        check("any two features meet", f"check-pairs {features}", *seeds),
        check("leases, and clocks that stand still", f"check-lease {KVSIM}"),
        check("the status while cuts stand still", f"check-standstills {KVSIM}"),
        check("options", f"check-options {KVSIM}"),
    ]
