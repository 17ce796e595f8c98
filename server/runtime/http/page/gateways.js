/* gateways.js: the gateways that are attached to the cluster, and their nodes. */
"use strict";

/** @type {Piece[]} */
const gatewayItems = [];

/** @param {Status} status */
function showGateways({ gateways = [], gateways_count: count = 0 }) {
    const named = gateways.map(({ name, node }) => ({ name, place: `at node ${node}` }));
    const rest = count > named.length ? [{ name: "", place: `and ${sayCount(count - named.length)} more` }] : [];
    byId("gateways").hidden = count === 0;
    arrange(byId("gateway-items"), [...named, ...rest].map((texts, i) => {
        const item = gatewayItems[i] ||= new Piece("gateway-item");
        item.say(texts);
        return item.element;
    }));
}
