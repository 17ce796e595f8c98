/* page.js: looks at the cluster again and again, and shows what it sees. */
"use strict";

const PAUSE_MS = 400, PAUSE_HIDDEN_MS = 5000, PAUSE_REFUSED_MS = 10000;
const PAUSE_LEADERLESS_MS = 150; /* an election takes little more */
const source = new Source();
const cards = new NodeCards();
const memory = new Memory();
const story = new StoryList();
const charts = new Charts();
/** @type {Status | null} */
let lastStatus = null;
let lastAnsweredAt = 0;

/* ---- the sentence at the top --------------------------------------------------------------------- */

const MARKS = {
    ok: ["#1b8553", "M7 12.5l3.4 3.4L17 9"], warning: ["#b36b00", "M12 6v7M12 17v.2"], critical: ["#c9302c", "M8 8l8 8m0-8l-8 8"],
    forming: ["#3c63c4", "M7 12v.1M12 12v.1M17 12v.1"], unknown: ["#6b7078", "M7 12h10"],
};

/**
 * @param {keyof typeof MARKS} state
 * @param {string} summary
 * @param {string} advice
 * @param {string} [title]
 */
function showState(state, summary, advice, title = summary) {
    if (document.body.dataset.state !== state) {
        const [colour, path] = MARKS[state];
        document.body.dataset.state = state;
        byId("mark").setAttribute("href", `#mark-${state}`);
        byId("icon").setAttribute("href", `data:image/svg+xml,${encodeURIComponent(
            `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24"><circle cx="12" cy="12" r="12" fill="${colour}"/>`
            + `<path d="${path}" fill="none" stroke="#fff" stroke-width="2.6" stroke-linecap="round"/></svg>`)}`);
    }
    setText(byId("summary"), summary);
    setAdvice(byId("advice"), advice);
    document.title = `${title.replace(/[.…]$/, "")} – kvd`;
}

/** @type {Piece[]} */
const problemPieces = [];

/**
 * Each with its advice. The advice on the one that the summary tells stands below the summary.
 * @param {Problem[]} problems
 */
function showProblems(problems) {
    arrange(byId("problems"), problems.map(({ severity, text, advice }, i) => {
        const piece = problemPieces[i] ||= new Piece("problem");
        const isCritical = severity === "critical";
        piece.element.dataset.severity = isCritical ? "critical" : "warning";
        piece.element.querySelector("svg")?.setAttribute("aria-label", isCritical ? "Critical" : "Warning");
        piece.element.querySelector("use")?.setAttribute("href", isCritical ? "#mark-critical" : "#mark-warning");
        setAdvice(piece.part("text"), `${text} ${advice}`);
        return piece.element;
    }));
}

/**
 * "Down for 24 s: 1 of 3 nodes answers, ...". Servers leave out the time, so that what they say stays the same.
 * @param {Status} status
 */
function tellSummary({ summary, time_ms: now, leader, outages = [] }) {
    const last = outages[outages.length - 1];
    return leader === null && last ? summary.replace(/^Down:/, `Down for ${sayWhile(now - last.begin_ms)}:`) : summary;
}

/* ---- for those who listen ------------------------------------------------------------------------ */

/** Sentences that changed, collected for a moment: a failover is one piece of news, not three. */
class Announcer {
    constructor() {
        this.summary = "";
        this.heardUntil = 0; /* a time: nodes count their happenings for themselves */
        this.waiting = 0;
        /** @type {Happening[]} */
        this.happenings = [];
        this.saidSummary = "";
    }

    /**
     * @param {string} summary
     * @param {Happening[]} [happenings]
     */
    hear(summary, happenings = []) {
        if (this.summary) { /* else all is old */
            this.happenings.push(...happenings.filter(({ time_ms: time }) => time > this.heardUntil));
        }
        this.heardUntil = Math.max(this.heardUntil, ...happenings.map(({ time_ms: time }) => time));
        this.summary = summary;
        if (!this.waiting && (this.happenings.length > 0 || summary !== this.saidSummary)) {
            this.waiting = setTimeout(() => this.say(), 1000);
        }
    }

    say() {
        const news = makeChapters(this.happenings).reverse().map(tell);
        if (this.summary !== this.saidSummary) {
            news.push(this.summary);
        }
        setText(byId("announcements"), news.join(" "));
        this.saidSummary = this.summary;
        this.happenings = [];
        this.waiting = 0;
    }
}
const announcer = new Announcer();

/* ---- answers ------------------------------------------------------------------------------------- */

/** @param {Status} status */
function showStatus(status) {
    memory.complete(status);
    lastStatus = status;
    lastAnsweredAt = Date.now();
    byId("known").hidden = false;
    if (!byId("login").hidden) {
        byId("login").hidden = true;
        byId("summary").focus();
    }
    const { problems = [], summary } = status;
    const told = problems.find(({ text }) => text === summary);
    const advice = told ? told.advice : problems.length > 0 ? "" : status.advice;
    showState(status.state in MARKS ? status.state : "unknown", tellSummary(status), advice, summary);
    showProblems(problems.filter(problem => problem !== told));
    setText(byId("latest"), tellLatest(status));
    showVotes(status);
    setText(byId("keys"), sayCount(status.keys));
    setText(byId("data"), sayBytes(status.data_bytes));
    const clients = status.nodes.map(node => node.clients).filter(count => count != null);
    setText(byId("clients"), sayCount(clients.length ? clients.reduce((sum, count) => Number(sum) + Number(count), 0) : null));
    setText(byId("membership"), tellMembership(status.membership));
    cards.show(status);
    showGateways(status);
    showArchive(status);
    showQueues(status);
    showTop(status);
    story.show(status);
    charts.show(status);
    setText(byId("cluster"), `kvd ${status.version}${status.state === "forming" ? "" : `, cluster ${status.cluster}`}`);
    const isHomeLost = status.nodes.some(node => node.id === source.home.id && !node.reachable);
    setText(byId("source"), `${isHomeLost ? `Node ${source.home.id} is away. ` : ""}Live from node ${status.node}`);
    announcer.hear(status.summary, status.story);
}

/** @param {string} membership */
function tellMembership(membership) {
    return membership === "changing" ? "The members are changing."
        : membership === "joint" ? "The members are changing: until it is done, old and new voters decide together." : "";
}

/**
 * Nothing, or no status: what was known stays, and is said to be old.
 * @param {Answer} answer
 */
function showTrouble(answer) {
    const form = byId("login");
    const needsLogin = answer !== null && "refusal" in answer && answer.needsLogin;
    if (answer !== null && "refusal" in answer) {
        showState("unknown", needsLogin ? "Log in to see the cluster." : "You may not see this cluster.", answer.refusal);
    } else {
        showState("critical", "No node answers.",
            "See that the nodes run, and that this device reaches them. This page goes on as soon as one answers.");
    }
    const isNew = needsLogin && form.hidden;
    form.hidden = !needsLogin;
    if (isNew) {
        byId("login-name").focus();
    }
    showProblems([]);
    setText(byId("latest"), "");
    setText(byId("source"), lastStatus ? `What you see is ${sayWhile(Date.now() - lastAnsweredAt)} old` : "");
    announcer.hear(byId("summary").textContent || "");
}

/* ---- again and again ----------------------------------------------------------------------------- */

/** Ends the pause before its time. */
let wake = () => {};

/** @param {number} milliseconds */
function pause(milliseconds) {
    return new Promise(resolve => {
        const timer = setTimeout(resolve, milliseconds, undefined);
        wake = () => {
            clearTimeout(timer);
            resolve(undefined);
        };
    });
}

document.addEventListener("visibilitychange", () => wake());
byId("login").addEventListener("submit", event => {
    event.preventDefault();
    const value = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (byId(id)).value;
    source.logIn(value("login-name"), value("login-password"));
    wake();
});

/** @param {Answer} answer */
function choosePause(answer) {
    if (answer !== null && "refusal" in answer) {
        return PAUSE_REFUSED_MS;
    }
    if (document.hidden) {
        return PAUSE_HIDDEN_MS;
    }
    const isElecting = answer !== null && answer.status.leader === null && answer.status.leaderless_ms < LEADERLESS_MS;
    return isElecting ? PAUSE_LEADERLESS_MS : PAUSE_MS;
}

/** @param {Answer} answer */
function showAnswer(answer) {
    const isStatus = answer !== null && "status" in answer;
    try {
        if (isStatus) {
            showStatus(answer.status);
        } else {
            showTrouble(answer);
        }
    } catch (error) { /* nodes of a later version, perhaps */
        console.error(error);
        showState("unknown", "This page does not understand the nodes.", "Load it again: they may have another version.");
    }
    document.body.classList.toggle("is-old", !isStatus);
}

async function run() {
    for (;;) {
        const answer = await source.look();
        if (answer !== null || source.isSilent()) {
            showAnswer(answer);
        }
        await pause(choosePause(answer));
    }
}
run();
