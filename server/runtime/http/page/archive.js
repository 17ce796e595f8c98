/* archive.js: whether kvcli archive runs, and how far it and object storage are behind. */
"use strict";

const UNCONFIRMED_TEXT = "No backup is known to have reached object storage. "
    + "Look at the output of kvcli archive, kvcli upload or kvd-backup.";

/** @param {Status} status */
function showArchive({ archive = null, offsite_behind_ms: offsite = null, offsite_unconfirmed: isUnconfirmed = false }) {
    byId("archive").hidden = archive === null && offsite === null && !isUnconfirmed;
    byId("archive-state").hidden = archive === null;
    byId("offsite-state").textContent = isUnconfirmed ? UNCONFIRMED_TEXT
        : offsite === null ? "" : `Object storage is ${sayWhile(offsite)} behind`;
    if (archive !== null) {
        const reach = archive.behind_ms === null ? "cannot be restored" : `${sayWhile(archive.behind_ms)} behind`;
        byId("archive-state").textContent = `${archive.state === "stopped" ? "Stopped" : "Running"}, ${reach}`;
    }
}
