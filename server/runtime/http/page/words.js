/* words.js: numbers, times and happenings in the words of people. Pure functions. */
"use strict";

const NOT_KNOWN = "unknown";
const MINUTE_MS = 60 * 1000, SPAN_MS = 5 * MINUTE_MS; /* of what is shown */
const wholeNumbers = new Intl.NumberFormat("en-GB", { maximumFractionDigits: 0 });
const longNumbers = new Intl.NumberFormat("en-GB", { notation: "compact", compactDisplay: "long", maximumFractionDigits: 1 });
const shortNumbers = new Intl.NumberFormat("en-GB", { maximumSignificantDigits: 3 });
const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const clockOfMinutes = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" });
const days = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });

/** @typedef {number | null | undefined} Maybe */

/**
 * "1,204,113", "12.3 million".
 * @param {Maybe} count
 */
function sayCount(count) {
    if (count == null) {
        return NOT_KNOWN;
    }
    return (count < 1e7 ? wholeNumbers : longNumbers).format(count);
}

/**
 * "82.1 GiB".
 * @param {Maybe} bytes
 */
function sayBytes(bytes) {
    if (bytes == null) {
        return NOT_KNOWN;
    }
    const units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let unit = 0;
    for (; bytes >= 1000 && unit < units.length - 1; unit++) {
        bytes /= 1024;
    }
    return `${shortNumbers.format(bytes)} ${units[unit]}`;
}

/**
 * "12 %".
 * @param {Maybe} percent
 */
function sayPercent(percent) {
    return percent == null ? NOT_KNOWN : `${sayCount(percent)} %`;
}

/**
 * "840/s".
 * @param {Maybe} count
 */
function sayRate(count) {
    return count == null ? NOT_KNOWN : `${sayCount(count)}/s`;
}

/**
 * Of a request: "0.42 ms".
 * @param {Maybe} microseconds
 */
function sayLatency(microseconds) {
    return microseconds == null ? NOT_KNOWN : sayPause(Number((microseconds / 1000).toPrecision(2)));
}

/**
 * "180 ms", "2.4 s", "12 minutes".
 * @param {number} milliseconds
 */
function sayPause(milliseconds) {
    if (milliseconds < 1000) {
        return `${shortNumbers.format(milliseconds)} ms`;
    }
    return milliseconds < 10000 ? `${shortNumbers.format(Math.round(milliseconds / 100) / 10)} s` : sayWhile(milliseconds);
}

/**
 * In whole units: "12 s", "3 minutes".
 * @param {number} milliseconds
 */
function sayWhile(milliseconds) {
    const seconds = Math.max(0, Math.floor(milliseconds / 1000));
    for (const [unit, size] of /** @type {[string, number][]} */ ([["day", 86400], ["hour", 3600], ["minute", 60]])) {
        if (seconds >= 2 * size || (seconds >= size && size > 60)) {
            const count = Math.floor(seconds / size);
            return `${count} ${unit}${count === 1 ? "" : "s"}`;
        }
    }
    return `${seconds} s`;
}

/**
 * "14:03:07", with the day if that is not today.
 * @param {number} time
 * @param {number} today
 */
function sayTime(time, today) {
    const day = days.format(time);
    return day === days.format(today) ? clock.format(time) : `${day}, ${clock.format(time)}`;
}

/**
 * What happened, in one or two sentences.
 * @param {Happening} happening
 */
function tell(happening) {
    const { kind, from, to, without_writes_ms: pause } = happening;
    const node = `Node ${happening.node}`;
    switch (kind) {
    case "failover": {
        const change = !from ? `Node ${to} leads.`
            : from === to ? `Node ${to} leads again.` : `Node ${to} took over from node ${from}.`;
        return pause == null ? change : `${change} Nothing could be written for ${sayPause(pause)}.`;
    }
    case "leader-changed":
        return `Node ${from} handed over to node ${to}, which leads now.`;
    case "leader-lost":
        return `${happening.node ? node : "The leader"} no longer leads.`;
    case "node-lost":
        return `${node} does not answer.`;
    case "node-back":
        return `${node} is back.`;
    case "gateway-lost":
        return `The gateway ${happening.gateway} is gone, and was not stopped.`;
    case "gateway-back":
        return `The gateway ${happening.gateway} is back.`;
    case "cut-off":
        return `${node} does not reach the others.`;
    case "cut-off-ended":
        return `${node} reaches the others again.`;
    case "member-added":
        return `${node} was added.`;
    case "member-promoted":
        return `${node} has all data, and votes.`;
    case "member-removed":
        return `${node} was removed.`;
    case "snapshot-begun":
        return `${node} is being sent all data.`;
    case "snapshot-ended":
        return `${node} got all data.`;
    default: /* of a later version */
        return `${kind.replaceAll("-", " ")}${happening.node ? `: node ${happening.node}` : ""}.`;
    }
}
