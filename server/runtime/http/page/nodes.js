/* nodes.js: a card for each node, and the row of votes that says how many of them may fail. */
"use strict";

const ROLES = { leader: "Leader", follower: "Follower", learner: "Learner, no vote yet", standby: "Standby", leaving: "Leaving" };

class NodeCards {
    constructor() {
        this.list = byId("nodes");
        /** @type {Map<number, Piece>} */
        this.cards = new Map();
        /** @type {number | null} */
        this.leader = null;
    }

    /** @param {Status} status */
    show(status) {
        const cards = status.nodes.map(node => {
            const card = this.cards.get(node.id) || new Piece("node-card");
            fillCard(card, node, node.reachable ? status.top?.nodes.find(({ id }) => id === node.id) : undefined);
            return /** @type {[number, Piece]} */ ([node.id, card]);
        });
        this.cards = new Map(cards);
        const rows = Math.ceil(cards.length / 5);
        this.list.style.setProperty("--columns", String(Math.ceil(cards.length / rows)));
        arrange(this.list, cards.map(([, card]) => card.element));
        this.showChangeOfLeader(status.leader);
    }

    /**
     * The sign of the leader goes from the old one to the new one.
     * @param {number | null} leader
     */
    showChangeOfLeader(leader) {
        if (leader === null) {
            return; /* this.leader is the one that was lost */
        }
        const old = this.leader !== null && this.leader !== leader ? this.cards.get(this.leader) : undefined;
        const role = this.cards.get(leader)?.part("role");
        this.leader = leader;
        if (old && role) {
            const from = old.part("role").getBoundingClientRect(), to = role.getBoundingClientRect();
            const way = `translate(${from.left - to.left}px, ${from.top - to.top}px)`;
            move(role, [{ transform: way }, { transform: "none" }], 700);
        }
    }
}

/**
 * @param {Piece} card
 * @param {ClusterNode} node
 * @param {ProcessLoad | undefined} process
 */
function fillCard(card, node, process) {
    const { snapshot } = node;
    const is = node.reachable;
    card.element.dataset.role = node.role;
    card.element.dataset.reachable = String(is);
    card.say({
        name: `Node ${node.id}`,
        role: is ? ROLES[node.role] || node.role : "No answer",
        address: node.address,
        trouble: tellTrouble(node),
        lag: node.lag_ms ? `${(node.lag_ms / 1000).toFixed(1)} s` : sayLag(node.lag_entries),
        room: sayBytes(node.disk_free_bytes),
        reads: sayRate(node.reads_per_second),
        writes: sayRate(node.writes_per_second),
        processor: sayPercent(process?.cpu_percent),
        memory: sayBytes(process?.memory_bytes),
        clients: sayCount(node.clients),
        version: node.version || NOT_KNOWN,
        "snapshot-text": snapshot ? tellSnapshot(snapshot) : "",
    });
    for (const value of card.element.querySelectorAll("dd")) {
        value.classList.toggle("not-known", value.textContent === NOT_KNOWN);
    }
    card.part("snapshot").hidden = !snapshot;
    const progress = /** @type {HTMLProgressElement} */ (card.element.querySelector("progress"));
    progress.hidden = !snapshot?.keys_total;
    if (snapshot?.keys_total) {
        progress.value = snapshot.keys / snapshot.keys_total;
        progress.setAttribute("aria-label", `Node ${node.id}: share of the keys that it has`);
    }
}

/** @param {Maybe} entries */
function sayLag(entries) {
    return entries === 0 ? "none" : entries === 1 ? "1 entry" : entries == null ? NOT_KNOWN : `${sayCount(entries)} entries`;
}

/** @param {ClusterNode} node */
function tellTrouble(node) {
    return [
        node.reachable ? "" : node.silent_ms >= 1000 ? `Silent for ${sayWhile(node.silent_ms)}` : "Silent",
        node.low_space ? "Low on space" : "",
        node.differs ? "Holds other data" : "",
    ].filter(Boolean).join(". ");
}

/** @param {NonNullable<ClusterNode["snapshot"]>} snapshot */
function tellSnapshot({ keys, keys_total: total, bytes }) {
    return total ? `Is being sent all data: ${Math.floor(100 * keys / total)} % of ${sayCount(total)} keys`
        : `Is being sent all data: ${sayBytes(bytes)}`;
}

/**
 * How many may fail; and a sign for each vote: needed, spare or lost.
 * @param {Status} status
 */
function showVotes(status) {
    const voters = status.nodes.filter(node => node.role === "leader" || node.role === "follower");
    const present = voters.filter(node => node.reachable).length;
    const spare = Math.min(status.can_lose, present);
    const some = `${status.can_lose || "no"} more node${status.can_lose > 1 ? "s" : ""}`;
    setText(byId("can-lose"), status.leader === null ? "–" : some);
    byId("can-lose").dataset.none = String(status.can_lose === 0 && status.leader !== null);
    const signs = voters.map((_, i) => i >= present ? "lost" : i >= present - spare ? "spare" : "needed");
    const votes = byId("votes");
    arrange(votes, signs.map((sign, i) => {
        const mark = votes.children[i] || document.createElement("i");
        mark.className = sign;
        return mark;
    }));
}
