/* archive.js: whether kvcli archive runs, and how far it is behind. */
"use strict";

/** @param {Status} status */
function showArchive({ archive = null }) {
    byId("archive").hidden = archive === null;
    if (archive !== null) {
        const reach = archive.behind_ms === null ? "cannot be restored" : `${sayWhile(archive.behind_ms)} behind`;
        byId("archive-state").textContent = `${archive.state === "stopped" ? "Stopped" : "Running"}, ${reach}`;
    }
}
