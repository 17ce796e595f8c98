/* types.d.ts: what /status.json holds, for tests/check-page. It is no part of the program. */

interface Problem {
    severity: "warning" | "critical";
    code: string;
    node?: number | null;
    text: string;
    advice: string;
}

interface ClusterNode {
    id: number;
    address: string;
    http?: string | null;
    role: "leader" | "follower" | "learner" | "standby" | "leaving";
    reachable: boolean;
    silent_ms: number;
    version?: string | null;
    lag_entries?: number | null;
    lag_ms?: number | null;
    disk_free_bytes?: number | null;
    data_bytes?: number | null;
    low_space?: boolean;
    differs?: boolean;
    clients?: number | null;
    reads_per_second?: number | null;
    writes_per_second?: number | null;
    snapshot?: { keys: number; keys_total: number; bytes: number } | null;
}

interface Queue {
    database: number;
    key: string;
    type: string;
    length: number;
    groups: { name: string; lag: number; pending: number; idle_ms: number }[];
}

type Series = (number | null)[];

interface LoadHistory {
    end_ms: number;
    step_ms: number;
    reads_per_second: Series;
    writes_per_second: Series;
    read_p99_us: Series;
    write_p99_us: Series;
}

interface Happening {
    id: number;  /* as the node counts them that tells it */
    by?: number; /* that node, as memory.js notes it */
    time_ms: number;
    kind: string;
    node?: number | null;
    from?: number | null;
    to?: number | null;
    without_writes_ms?: number | null;
    gateway?: string;
}

/* A time in which nothing could be written. */
interface Outage {
    begin_ms: number;
    end_ms: number;
}

/* Rows by their order: by_calls, by_time or by_bytes. */
type TopList = Record<string, { label: string; calls: number; time_us: number; bytes: number }[]>;

interface ProcessLoad {
    cpu_percent?: number | null;
    cpu_wait_percent?: number | null;
    memory_bytes?: number | null;
    connections_per_second?: number | null;
}

interface Top {
    summary: string;
    causes: { code: string; text: string }[];
    nodes: ({ id: number; reports: boolean; stages_us: Record<string, number | null> } & ProcessLoad)[];
    gateways?: ({ name: string; node: number; times_us: Record<string, number | null> } & ProcessLoad)[];
    span_ms: number;
    commands: TopList;
    scripts: TopList;
    keys: TopList;
    clients: TopList;
}

interface Status {
    top?: Top;
    time_ms: number;
    node: number;
    cluster: string;
    version: string;
    state: "ok" | "warning" | "critical" | "forming";
    summary: string;
    advice: string;
    problems: Problem[];
    can_lose: number;
    leader: number | null;
    leaderless_ms: number;
    membership: string;
    keys: number;
    data_bytes: number;
    nodes: ClusterNode[];
    queues?: Queue[];
    gateways_count?: number;
    gateways?: { name: string; node: number }[];
    archive?: { state: string; behind_ms: number | null } | null;
    offsite_behind_ms?: number | null;
    offsite_unconfirmed?: boolean;
    history?: LoadHistory;
    story?: Happening[];
    outages?: Outage[]; /* memory.js adds them */
}
