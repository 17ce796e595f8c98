/* charts.js: reads, writes and their latency over the last minutes: four lines with one time axis, and a table. */
"use strict";

/** @typedef {{ key: "reads_per_second" | "writes_per_second" | "read_p99_us" | "write_p99_us", title: string, kind: string,
 *              isTime: boolean, say: (value: Maybe) => string }} Measure */

/** @type {Measure[]} */
const MEASURES = [
    { key: "reads_per_second", title: "Reads a second", kind: "reads", isTime: false, say: sayCount },
    { key: "writes_per_second", title: "Writes a second", kind: "writes", isTime: false, say: sayCount },
    { key: "read_p99_us", title: "99 % of reads within", kind: "reads", isTime: true, say: sayLatency },
    { key: "write_p99_us", title: "99 % of writes within", kind: "writes", isTime: true, say: sayLatency },
];
const HEIGHT = 132, TOP = 16, BOTTOM = 20, LEFT = 50;
const ROW_MS = MINUTE_MS / 2;

/** @typedef {{ ticks: number[], share: (value: number) => number }} Axis  share: 0 at its begin, 1 at its end */

/**
 * From 0 to a round number.
 * @param {Series} values
 * @returns {Axis}
 */
function makeAxis(values) {
    const most = Math.max(10, ...values.map(value => value || 0));
    const power = 10 ** Math.floor(Math.log10(most));
    const end = power * (/** @type {number} */ ([1, 2, 3, 4, 6, 8, 10].find(step => step * power >= most)));
    return { ticks: [0, end / 2, end], share: value => value / end };
}

/**
 * Each line is ten times the one below: the time of a failover and that of all other seconds fit into one chart.
 * @param {Series} values
 * @returns {Axis}
 */
function makeTimeAxis(values) {
    const known = /** @type {number[]} */ (values.filter(value => value));
    const begin = Math.floor(Math.log10(Math.min(1000, ...known)));
    const end = Math.max(begin + 2, Math.ceil(Math.log10(Math.max(1000, ...known))));
    const ticks = [];
    for (let power = begin; power <= end; power += end - begin > 3 ? 2 : 1) {
        ticks.push(10 ** power);
    }
    return { ticks, share: value => Math.max(0, (Math.log10(value || 1) - begin) / (end - begin)) };
}

class Charts {
    constructor() {
        this.charts = MEASURES.map(measure => {
            const chart = new Piece("chart");
            chart.element.dataset.kind = measure.kind;
            chart.say({ title: measure.title });
            byId("charts").append(chart.element);
            return { measure, chart, svg: /** @type {SVGElement} */ (chart.element.querySelector("svg")) };
        });
        /** @type {Status | null} */
        this.status = null;
        /**
         * Where the pointer is: the time that all charts tell about.
         * @type {number | null}
         */
        this.pointed = null;
        this.rowsKey = "";
        const head = byId("numbers").querySelector("thead tr");
        head?.append(...MEASURES.map(({ title }) => {
            const cell = document.createElement("th");
            cell.scope = "col";
            cell.textContent = title;
            return cell;
        }));
        new ResizeObserver(() => this.draw()).observe(byId("charts"));
        byId("charts").addEventListener("pointermove", event => this.point(event));
        byId("charts").addEventListener("pointerleave", () => this.point(null));
    }

    /** @param {Status} status */
    show(status) {
        this.status = status;
        this.draw();
        this.showRows(status);
    }

    /** @param {PointerEvent | null} event */
    point(event) {
        const svg = event?.target instanceof Element ? event.target.closest("svg") : null;
        this.pointed = null;
        if (event && svg && this.status) {
            const { left, width } = svg.getBoundingClientRect();
            const share = (event.clientX - left - LEFT) / (width - LEFT);
            this.pointed = share < 0 ? null : this.status.time_ms - (1 - share) * SPAN_MS;
        }
        this.draw();
    }

    draw() {
        const history = this.status?.history;
        if (!this.status || !history) {
            return;
        }
        for (const { measure, chart, svg } of this.charts) {
            const values = history[measure.key] || [];
            const slot = this.pointed === null ? values.length - 1
                : Math.round(values.length - 1 - (history.end_ms - this.pointed) / history.step_ms);
            const value = values[slot] == null ? "–" : measure.say(values[slot]);
            chart.say({ value: this.pointed === null ? value : `${value} at ${clock.format(this.pointed)}` });
            svg.setAttribute("aria-label", describe(measure, values));
            svg.setAttribute("height", String(HEIGHT));
            svg.replaceChildren(...drawChart(measure, values, this.status, svg.clientWidth, this.pointed));
        }
    }

    /**
     * A row for each half minute that is complete, so that nothing moves while somebody reads.
     * @param {Status} status
     */
    showRows({ history }) {
        const last = history ? Math.floor(history.end_ms / ROW_MS) * ROW_MS : 0;
        const isOpen = /** @type {HTMLDetailsElement} */ (byId("numbers")).open;
        if (!history || !isOpen || this.rowsKey === String(last)) {
            return;
        }
        this.rowsKey = String(last);
        const rows = [];
        for (let end = last; end - ROW_MS >= history.end_ms - SPAN_MS; end -= ROW_MS) {
            const row = document.createElement("tr");
            const head = document.createElement("th");
            head.scope = "row";
            head.textContent = clock.format(end - ROW_MS);
            row.append(head, ...MEASURES.map(measure => {
                const cell = document.createElement("td");
                cell.textContent = measure.say(summarize(measure, history, end));
                return cell;
            }));
            rows.push(row);
        }
        byId("numbers").querySelector("tbody")?.replaceChildren(...rows);
    }
}

/**
 * The mean rate of half a minute, or the longest time.
 * @param {Measure} measure
 * @param {LoadHistory} history
 * @param {number} end
 */
function summarize(measure, history, end) {
    const series = history[measure.key] || [];
    const last = series.length - Math.round((history.end_ms - end) / history.step_ms);
    const known = series.slice(Math.max(0, last - ROW_MS / history.step_ms), last).filter(value => value !== null);
    const values = /** @type {number[]} */ (known);
    if (values.length === 0) {
        return null;
    }
    return measure.isTime ? Math.max(...values) : values.reduce((sum, value) => sum + value, 0) / values.length;
}

/**
 * @param {Measure} measure
 * @param {Series} values
 */
function describe(measure, values) {
    const known = /** @type {number[]} */ (values.filter(value => value !== null));
    return known.length === 0 ? `${measure.title}: unknown`
        : `${measure.title}: ${measure.say(known[known.length - 1])}; in 5 minutes between ${measure.say(Math.min(...known))} `
          + `and ${measure.say(Math.max(...known))}`;
}

/**
 * @param {Measure} measure
 * @param {Series} values
 * @param {Status} status
 * @param {number} width
 * @param {number | null} pointed
 */
function drawChart(measure, values, status, width, pointed) {
    const history = /** @type {LoadHistory} */ (status.history);
    const axis = measure.isTime ? makeTimeAxis(values) : makeAxis(values);
    const floor = HEIGHT - BOTTOM;
    /** @param {number} time */
    const x = time => Math.round(10 * (width - (status.time_ms - time) / SPAN_MS * (width - LEFT))) / 10;
    /** @param {number} value */
    const y = value => Math.round(10 * (floor - axis.share(value) * (floor - TOP))) / 10;
    const parts = [];
    for (const value of axis.ticks) {
        parts.push(drawing("line", { class: "grid", x1: LEFT, x2: width, y1: y(value), y2: y(value) }),
            drawing("text", { x: LEFT - 8, y: y(value) + 4, "text-anchor": "end" }, measure.say(value)));
    }
    for (let time = Math.floor(status.time_ms / MINUTE_MS) * MINUTE_MS; x(time) >= LEFT; time -= MINUTE_MS) {
        if (x(time) >= LEFT + 14 && x(time) <= width - 14) {
            parts.push(drawing("text", { x: x(time), y: HEIGHT - 4, "text-anchor": "middle" }, clockOfMinutes.format(time)));
        }
    }
    /** @param {number} slot */
    const xOfSlot = slot => x(history.end_ms - (values.length - 1 - slot) * history.step_ms);
    parts.push(...drawOutages(status, x, width), ...drawLine(values, xOfSlot, y, floor));
    if (pointed !== null && x(pointed) >= LEFT) {
        parts.push(drawing("line", { class: "pointer", x1: x(pointed), x2: x(pointed), y1: TOP, y2: floor }));
    }
    return parts;
}

/**
 * A line with the area below; a gap where nothing is known.
 * @param {Series} values
 * @param {(slot: number) => number} x
 * @param {(value: number) => number} y
 * @param {number} floor
 */
function drawLine(values, x, y, floor) {
    let line = "", area = "";
    for (let slot = 0; slot < values.length; slot++) {
        const first = slot;
        let piece = "";
        for (let value = values[slot]; value != null && slot < values.length; value = values[++slot]) {
            piece += `${piece ? "L" : "M"}${x(slot)} ${y(value)}`;
        }
        if (piece) {
            line += slot - first === 1 ? `${piece}h0` : piece; /* a dot */
            area += `${piece}L${x(slot - 1)} ${floor}L${x(first)} ${floor}Z`;
        }
    }
    return [drawing("path", { class: "area", d: area }), drawing("path", { class: "line", d: line })];
}

/**
 * When nothing could be written; the last time is named.
 * @param {Status} status
 * @param {(time: number) => number} x
 * @param {number} width
 */
function drawOutages({ outages }, x, width) {
    const parts = [];
    const seen = (outages || []).filter(({ end_ms: end }) => x(end) > LEFT);
    for (const { begin_ms: begin, end_ms: end } of seen) {
        const from = Math.max(LEFT, x(begin)), to = Math.min(width, x(end));
        const place = { x: from - 1, y: TOP, width: to - from + 2, height: HEIGHT - BOTTOM - TOP };
        parts.push(drawing("rect", { class: "outage", ...place }));
    }
    const last = seen.pop();
    if (last) {
        const at = Math.min(width, x(last.end_ms));
        const place = at > width - 60 ? { x: at + 1, "text-anchor": "end" } : { x: at - 1, "text-anchor": "start" };
        parts.push(drawing("text", { class: "outage-name", y: 11, ...place }, "no writes"));
    }
    return parts;
}
