/* top.js: why the cluster is slow, where its time goes, and who causes its load: what `kvcli top` shows. */
"use strict";

const TOP_LISTS = /** @type {const} */ ({ commands: "Command", scripts: "Script", keys: "Key", clients: "Client" });
/** @type {Record<string, string>} */
const STAGE_NAMES = {
    write_queue: "Writes wait to begin", batch: "Writes wait for their entry", sync: "Sync of the log", network: "Round trip to the leader",
    apply: "Applying", read_queue: "Reads wait to begin", read_index: "Reads confirm the leader", cold_read: "Reading cold data",
    script: "A script runs", checkpoint: "Waiting for a checkpoint",
};
const GATEWAY_TIMES = { read: "A read takes", write: "A write takes", queue: "Waiting to be read", network: "Round trip to its node" };
/** @type {Record<string, (process: ProcessLoad) => string>} */
const PROCESS_FIGURES = {
    "Waiting for a processor": process => sayPercent(process.cpu_wait_percent),
    "New connections": process => sayRate(process.connections_per_second),
};

/**
 * The first row and the first column are headers. A table without other rows is hidden.
 * @param {string} id
 * @param {string[][]} rows
 */
function fillTable(id, rows) {
    const table = /** @type {HTMLTableElement} */ (byId(id));
    table.hidden = rows.length < 2;
    while (table.rows.length > rows.length) {
        table.deleteRow(-1);
    }
    rows.forEach((texts, i) => {
        const row = table.rows[i] || (i === 0 ? table.createTHead() : table.tBodies[0] || table.createTBody()).insertRow();
        arrange(row, texts.map((text, k) => {
            const cell = row.cells[k] || document.createElement(i === 0 || k === 0 ? "th" : "td");
            setText(cell, text);
            return cell;
        }));
    });
}

/** @param {Top} top */
function showStages({ nodes }) {
    const stages = Object.keys(STAGE_NAMES).filter(stage => nodes.some(node => node.stages_us[stage] != null));
    fillTable("top-stages", [
        ["Mean of the last 10 s", ...nodes.map(({ id, reports }) => `Node ${id}${reports ? "" : ", not counted"}`)],
        ...stages.map(stage => [STAGE_NAMES[stage], ...nodes.map(node => node.stages_us[stage] == null ? "–" : sayLatency(node.stages_us[stage]))]),
        ...Object.entries(PROCESS_FIGURES).filter(([, say]) => nodes.some(node => say(node) !== NOT_KNOWN))
            .map(([title, say]) => [title, ...nodes.map(say)]),
    ]);
}

/** @param {Top} top */
function showGatewayTimes({ gateways = [] }) {
    /** @type {HTMLElement} */ (byId("top-gateways").parentElement).hidden = gateways.length === 0;
    fillTable("top-gateways", [
        ["Gateway", ...Object.values(GATEWAY_TIMES), "Processor", ...Object.keys(PROCESS_FIGURES)],
        ...gateways.map(gateway => [
            gateway.name,
            ...Object.keys(GATEWAY_TIMES).map(time => gateway.times_us[time] == null ? "–" : sayLatency(gateway.times_us[time])),
            sayPercent(gateway.cpu_percent),
            ...Object.values(PROCESS_FIGURES).map(say => say(gateway)),
        ]),
    ]);
}

/** @param {Status} status */
function showTop({ top, leader }) {
    byId("top").hidden = !top;
    setText(byId("cause"), top && top.causes.length > 0 && leader !== null ? top.summary : "");
    if (!top) {
        return;
    }
    const order = /** @type {HTMLSelectElement} */ (byId("top-order")).value;
    const seconds = top.span_ms / 1000;
    setText(byId("top-summary"), [top.summary, ...top.causes.slice(1).map(({ text }) => text)].join(" "));
    showStages(top);
    showGatewayTimes(top);
    for (const list of /** @type {(keyof typeof TOP_LISTS)[]} */ (Object.keys(TOP_LISTS))) {
        fillTable(`top-${list}`, [
            [TOP_LISTS[list], "Calls", "Time", "Bytes"],
            ...top[list][order].map(({ label, calls, time_us: time, bytes }) =>
                [label, sayCount(calls), `${(time / seconds / 1e4).toFixed(2)} %`, sayBytes(bytes)]),
        ]);
    }
}
