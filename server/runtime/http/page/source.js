/* source.js: which node is asked for the state of the cluster.
 *
 * At first the one that served the page ("home"), then the leader. When one does not answer, the next of those that the last
 * answer named, in the same look. One request is under way at a time. A lost request is no news: browsers cut them when
 * the device changes its network.
 */
"use strict";

const TIME_LIMIT_MS = 1500;
const SILENCE_MS = 2000, SILENCE_REQUESTS = 2; /* both must pass without an answer before the page says that there is none */
const PROXY_REQUESTS = 3; /* if so many fail from the start, a proxy may be in the way */
const LEADERLESS_MS = 2000; /* from then on, others may know more than the node that answers */
const TRIED_PAUSE_MS = 20000;

/** @typedef {{ url: string, id: number | null }} Place  a node's address of /status.json */
/** @typedef {{ status: Status } | { refusal: string, needsLogin: boolean } | null} Answer  null: there was none */

/**
 * The state as this node tells it.
 * @param {string} http
 * @returns {string | null} null: that is no address of a web server
 */
function statusUrl(http) {
    try {
        const url = new URL("/status.json", http);
        return /^https?:$/.test(url.protocol) ? url.href : null;
    } catch {
        return null;
    }
}

/**
 * @param {unknown} value
 * @returns {value is Status}
 */
function isStatus(value) {
    const status = /** @type {Partial<Status> | null} */ (value);
    return typeof status === "object" && status !== null && Array.isArray(status.nodes) && typeof status.summary === "string";
}

class Source {
    constructor() {
        /** @type {Place} */
        this.home = { url: new URL("status.json", document.baseURI).href, id: null };
        /**
         * Who answered last.
         * @type {Place}
         */
        this.place = this.home;
        /** @type {Place[]} */
        this.others = [];
        /**
         * When a place was no better, by its URL.
         * @type {Map<string, number>}
         */
        this.triedAt = new Map();
        /** The header that says who we are. It is kept nowhere else. */
        this.authorization = "";
        /**
         * Passwords go in our header, and the browser does not ask for them. But it has what a proxy may want to see.
         * @type {RequestCredentials}
         */
        this.credentials = "omit";
        this.hasAnswered = false;
        /** How many requests in a row have got no answer, and when the first of them began. */
        this.missed = { count: 0, since: 0 };
        /** Names the cluster: so another node knows that its answer may be read here. */
        this.query = "";
    }

    /**
     * @param {string} name
     * @param {string} password
     */
    logIn(name, password) {
        const bytes = new TextEncoder().encode(`${name || "default"}:${password}`);
        this.authorization = `Basic ${btoa(String.fromCharCode(...bytes))}`;
    }

    /**
     * @param {Place} place
     * @returns {Promise<Answer>}
     */
    async ask(place) {
        /** @type {Record<string, string>} */
        const headers = this.authorization ? { Authorization: this.authorization } : {};
        const limit = new AbortController();
        const timer = setTimeout(() => limit.abort(), TIME_LIMIT_MS);
        try {
            const response = await fetch(place.url + this.query, {
                headers, credentials: this.credentials, cache: "no-store", signal: limit.signal,
            });
            if (response.status === 401 || response.status === 403) {
                return this.describeRefusal(response.status === 401, (await response.text()).trim());
            }
            const status = response.ok ? await response.json() : null;
            return isStatus(status) ? { status } : null;
        } catch { /* no connection, the time limit, or no JSON */
            return null;
        } finally {
            clearTimeout(timer);
        }
    }

    /**
     * @param {boolean} isUnknown
     * @param {string} reason
     * @returns {Answer}
     */
    describeRefusal(isUnknown, reason) {
        const hadLogin = this.authorization !== "";
        const question = hadLogin ? "No user has this name and password." : "Take a user of kvd who may run INFO.";
        return { refusal: isUnknown ? question : reason, needsLogin: isUnknown || hadLogin };
    }

    /**
     * One look at the cluster: the answer of the first node that gives one.
     * @returns {Promise<Answer>}
     */
    async look() {
        for (const place of [this.place, ...this.others]) {
            const began = performance.now();
            const answer = await this.ask(place);
            if (answer) {
                this.missed.count = 0;
                this.hasAnswered = true;
                this.place = place;
                if ("status" in answer) {
                    return this.lookElsewhere(answer);
                }
                this.authorization = ""; /* a wrong password is not tried again */
                return answer;
            }
            if (this.missed.count++ === 0) {
                this.missed.since = began;
            }
        }
        if (!this.hasAnswered && this.missed.count >= PROXY_REQUESTS) {
            this.credentials = this.credentials === "omit" ? "same-origin" : "omit";
        }
        return null;
    }

    /** Whether answers have been missing for so long that it is no accident. */
    isSilent() {
        return this.missed.count >= SILENCE_REQUESTS && performance.now() - this.missed.since >= SILENCE_MS;
    }

    /**
     * Takes the answer of another node if that is the better one to ask.
     * @param {{ status: Status }} answer
     * @returns {Promise<Answer>}
     */
    async lookElsewhere(answer) {
        this.learn(answer.status);
        const place = this.betterPlace(answer.status);
        const other = place ? await this.ask(place) : null;
        if (place && other && "status" in other && other.status.leader !== null) {
            this.place = place;
            this.learn(other.status);
            return other;
        }
        if (place) {
            this.triedAt.set(place.url, Date.now());
        }
        return answer;
    }

    /**
     * The leader: it knows how far behind each node is, and the snapshots that it sends. A node that has lost the others knows
     * no leader; then any of them may be better.
     * @param {Status} status
     * @returns {Place | undefined}
     */
    betterPlace({ leader, leaderless_ms: leaderless, node }) {
        if (leader === node || (leader === null && leaderless < LEADERLESS_MS)) {
            return undefined;
        }
        const isDue = (/** @type {Place} */ { url }) => Date.now() - (this.triedAt.get(url) || 0) > TRIED_PAUSE_MS;
        return this.others.find(place => (leader === null || place.id === leader) && isDue(place));
    }

    /**
     * Where else one can ask.
     * @param {Status} status
     */
    learn(status) {
        this.place.id = status.node;
        this.query = status.cluster ? `?cluster=${encodeURIComponent(status.cluster)}` : "";
        /** @type {Place[]} */
        const places = [];
        for (const node of status.nodes) {
            const url = node.http ? statusUrl(node.http) : null;
            if (node.id === this.home.id) {
                places.push(this.home);
            } else if (url) {
                places.push({ url, id: node.id });
            }
        }
        this.others = places.filter(place => place.id !== this.place.id)
            .sort((a, b) => Number(isReachable(status, b)) - Number(isReachable(status, a)));
    }
}

/**
 * @param {Status} status
 * @param {Place} place
 */
function isReachable(status, place) {
    return status.nodes.some(node => node.id === place.id && node.reachable);
}
