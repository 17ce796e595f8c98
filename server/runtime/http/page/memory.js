/* memory.js: what nodes forget. Each knows only what happened since its own start; when the page goes on with another
 * one, it keeps what the last one told.
 */
"use strict";

const KEPT_HAPPENINGS = 100;
const SAME_MOMENT_MS = 2000; /* clocks differ, and so does the moment in which nodes notice something */

/** @type {("reads_per_second" | "writes_per_second" | "read_p99_us" | "write_p99_us")[]} */
const SERIES = ["reads_per_second", "writes_per_second", "read_p99_us", "write_p99_us"];

/**
 * Two nodes tell of the same.
 * @param {Happening} one
 * @param {Happening} other
 */
function isSame(one, other) {
    return one.kind === other.kind && one.node === other.node && one.from === other.from && one.to === other.to &&
        one.gateway === other.gateway &&
        Math.abs(one.time_ms - other.time_ms) < SAME_MOMENT_MS;
}

class Memory {
    constructor() {
        /** @type {Happening[]} */
        this.story = [];
        /**
         * The values of a second, in the order of SERIES.
         * @type {Map<number, Series>}
         */
        this.seconds = new Map();
        /** @type {Outage[]} */
        this.outages = [];
    }

    /**
     * Adds what is older than what this node knows.
     * @param {Status} status
     */
    complete(status) {
        const story = (status.story || []).map(happening => ({ ...happening, by: status.node }));
        const begin = story.length > 0 ? story[0].time_ms : Infinity;
        const older = this.story.filter(old => old.time_ms < begin && !story.some(happening => isSame(happening, old)));
        this.story = [...older, ...story].slice(-KEPT_HAPPENINGS);
        status.story = this.story;
        this.completeOutages(status);
        if (status.history && status.history.step_ms === 1000) {
            this.completeHistory(status.history);
        }
    }

    /**
     * Failovers, and what the page saw itself: nodes that lost their majority cannot tell of it afterwards.
     * @param {Status} status
     */
    completeOutages(status) {
        const { time_ms: now, leader, leaderless_ms: leaderless } = status;
        const failovers = this.story.filter(({ kind }) => kind === "failover")
            .map(({ time_ms: end, without_writes_ms: pause }) => ({ begin_ms: end - (pause || 0), end_ms: end }));
        const present = leader === null && status.state !== "forming" ? [{ begin_ms: now - leaderless, end_ms: now }] : [];
        /** @type {Outage[]} */
        const outages = [];
        for (const next of [...this.outages, ...failovers, ...present].sort((a, b) => a.begin_ms - b.begin_ms)) {
            const last = outages[outages.length - 1];
            if (last && next.begin_ms <= last.end_ms) {
                last.end_ms = Math.max(last.end_ms, next.end_ms);
            } else if (next.end_ms > now - SPAN_MS) {
                outages.push({ ...next });
            }
        }
        status.outages = this.outages = outages;
    }

    /** @param {LoadHistory} history */
    completeHistory(history) {
        const end = Math.round(history.end_ms / 1000), length = SPAN_MS / 1000;
        history.reads_per_second.forEach((reads, slot) => {
            if (reads !== null) {
                const second = end - (history.reads_per_second.length - 1 - slot);
                this.seconds.set(second, SERIES.map(name => history[name][slot]));
            }
        });
        for (const second of this.seconds.keys()) {
            if (second <= end - length) {
                this.seconds.delete(second);
            }
        }
        SERIES.forEach((name, i) => {
            history[name] = Array.from({ length }, (_, slot) => this.seconds.get(end - (length - 1 - slot))?.[i] ?? null);
        });
    }
}
