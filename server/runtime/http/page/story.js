/* story.js: what happened to the cluster, newest first. A lost leader and its successor are one entry. */
"use strict";

const FIRST_SHOWN = 6;

/** @typedef {Happening & { lost?: Happening }} Chapter  lost: the loss of the leader that this failover ended */

/**
 * The newest one first.
 * @param {Happening[]} story
 * @returns {Chapter[]}
 */
function makeChapters(story) {
    /** @type {Chapter[]} */
    const chapters = [];
    for (const happening of story) {
        const lost = chapters.findIndex(({ kind, node }) => kind === "leader-lost" && node === happening.from);
        if (happening.kind === "failover" && lost >= 0) {
            chapters[lost] = { ...happening, lost: chapters[lost] };
        } else {
            chapters.unshift(happening);
        }
    }
    return chapters;
}

class StoryList {
    constructor() {
        /**
         * By the happening that began it.
         * @type {Map<string, Piece>}
         */
        this.entries = new Map();
        /** Happenings up to here are no news. */
        this.seenUntil = Infinity;
        this.showsAll = false;
        /** @type {Chapter[]} */
        this.chapters = [];
        /** @type {Status | null} */
        this.status = null;
        byId("story-more").addEventListener("click", () => {
            this.showsAll = true;
            this.draw();
            const next = /** @type {HTMLElement} */ (byId("story").children[FIRST_SHOWN]);
            next.tabIndex = -1;
            next.focus();
        });
    }

    /** @param {Status} status */
    show(status) {
        this.chapters = makeChapters(status.story || []);
        this.status = status;
        this.draw();
        this.seenUntil = Math.max(0, ...this.chapters.map(chapter => chapter.time_ms));
    }

    draw() {
        const status = this.status;
        if (!status) {
            return;
        }
        const shown = this.showsAll ? this.chapters : this.chapters.slice(0, FIRST_SHOWN);
        const entries = shown.map(chapter => {
            const { by, id } = chapter.lost || chapter;
            const key = `${by}-${id}`;
            const known = this.entries.get(key);
            const entry = known || new Piece("story-entry");
            fillEntry(entry, chapter, status);
            if (!known && chapter.time_ms > this.seenUntil) {
                move(entry.element, [{ opacity: 0, transform: "translateY(-0.5rem)" }, { opacity: 1, transform: "none" }], 400);
            }
            return /** @type {[string, Piece]} */ ([key, entry]);
        });
        this.entries = new Map(entries);
        arrange(byId("story"), entries.map(([, entry]) => entry.element));
        byId("story-empty").hidden = entries.length > 0;
        byId("story-more").hidden = shown.length === this.chapters.length;
    }
}

/**
 * @param {Piece} entry
 * @param {Chapter} chapter
 * @param {Status} status
 */
function fillEntry(entry, chapter, { time_ms: now, leader }) {
    const { kind, from, to, without_writes_ms: pause } = chapter;
    const isOpen = kind === "leader-lost" && leader === null;
    entry.element.dataset.kind = kind;
    entry.say({
        time: sayTime((chapter.lost || chapter).time_ms, now),
        text: tell(chapter),
        from: isOpen ? `node ${chapter.node || "?"}` : from ? `node ${from}` : "",
        pause: isOpen ? `${sayPause(Math.max(0, now - chapter.time_ms))} …` : pause == null ? "" : sayPause(pause),
        to: to ? `node ${to}` : "",
    });
    entry.part("time").setAttribute("datetime", new Date(chapter.time_ms).toISOString());
    const line = entry.element.querySelector(".pause");
    if (line instanceof HTMLElement) {
        line.hidden = !isOpen && pause == null;
    }
}

/**
 * The last failover, as long as it is news.
 * @param {Status} status
 * @returns {string}
 */
function tellLatest(status) {
    const failover = (status.story || []).filter(({ kind }) => kind === "failover").pop();
    const age = failover ? status.time_ms - failover.time_ms : Infinity;
    if (!failover || status.leader === null || age > SPAN_MS) {
        return "";
    }
    return `${age < 2000 ? "Just now" : `${sayWhile(age)} ago`}: ${tell(failover)}`;
}
