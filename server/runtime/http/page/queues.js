/* queues.js: the keys that the setting `queues` names: a row for each, and for each consumer group of a stream. */
"use strict";

/** @type {Piece[]} */
const queueRows = [];

/**
 * @param {Queue} queue
 * @returns {Record<string, string>[]}
 */
function tellQueue({ database, key, type, length, groups }) {
    const place = database === 0 ? "" : `, database ${database}`;
    if (groups.length === 0) {
        const kind = type === "zset" ? "sorted set" : type === "stream" ? "stream without groups" : type === "none" ? "empty" : type;
        return [{ key, kind: kind + place, waiting: type === "damaged" ? "" : sayCount(length), pending: "", idle: "" }];
    }
    return groups.map(({ name, lag, pending, idle_ms: idle }) => ({
        key, kind: `group ${name}${place}`, waiting: sayCount(lag), pending: sayCount(pending),
        idle: idle >= 1000 ? `oldest: ${sayWhile(idle)}` : "",
    }));
}

/** @param {Status} status */
function showQueues({ queues = [] }) {
    byId("queues").hidden = queues.length === 0;
    arrange(byId("queue-rows"), queues.flatMap(tellQueue).map((texts, i) => {
        const row = queueRows[i] ||= new Piece("queue-row");
        row.say(texts);
        return row.element;
    }));
}
