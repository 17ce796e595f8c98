/* archive.js: whether kvcli archive runs, and how far it and object storage are behind. */
"use strict";

/** @param {Status} status */
function showArchive({ archive = null, offsite_behind_ms: offsite = null }) {
    byId("archive").hidden = archive === null && offsite === null;
    byId("archive-state").hidden = archive === null;
    byId("offsite-state").textContent = offsite === null ? "" : `Object storage is ${sayWhile(offsite)} behind`;
    if (archive !== null) {
        const reach = archive.behind_ms === null ? "cannot be restored" : `${sayWhile(archive.behind_ms)} behind`;
        byId("archive-state").textContent = `${archive.state === "stopped" ? "Stopped" : "Running"}, ${reach}`;
    }
}
