/* lost_files.c: notices that files of this node were deleted, moved or replaced while it runs, or that
 * another filesystem was mounted over them.
 *
 * The process does not feel it: its files stay open, and it reads and writes them as before. But the next
 * start will not find them. So the node looks for them every few seconds, and tells everybody what is lost.
 *
 * It goes on. All data is still there until it stops, and other nodes may have lost theirs too: then this is
 * the last copy, and can be saved by a backup.
 *
 * What such a node confirms is not on a disk that counts. So as a leader it hands over, if a voter has its
 * files: then each write is at least on the disk of that one. It does so at the second look, which
 * comes later than usual. Whoever lost the files at the same time has looked by then, and said so.
 */
#include "lost_files.h"

#include "compaction.h"
#include "replica_state.h"
#include "scrub.h"
#include "snapshot.h"
#include "successor.h"

#include <stdio.h>

enum {
    LOOK_INTERVAL_MS = 4000,
    NEWS_MS = 2000, /* until another node's vitals have told what it found */
    SAY_INTERVAL_MS = 60 * 1000,
};

void lost_files_start(struct replica *replica)
{
    replica->lost_files->next_ms = replica->now_ms + LOOK_INTERVAL_MS;
}

void lost_files_tick(struct replica *replica)
{
    if (replica->stopping || replica->now_ms < lost_files_deadline_ms(replica)) {
        return;
    }
    replica->lost_files->next_ms = replica->now_ms + LOOK_INTERVAL_MS;
    if (snapshot_is_taking_over(replica) || replica->compaction->state == COMPACTION_SWITCHING) {
        return; /* the map will soon have another file */
    }
    struct disk_job *job = disk_job_create(DISK_JOB_PLACES, replica->options.log);
    job->map = replica->map;
    job->directory = replica->options.directory;
    replica->lost_files->is_out = true;
    replica_submit(replica, job);
}

/* Where nothing is lost any more, `which` is NULL. */
static void note(struct replica *replica, const char *which)
{
    struct storage_error *lost = &replica->scrub->lost;
    if (which == NULL) {
        lost->text[0] = '\0';
    } else {
        (void)snprintf(lost->text, sizeof lost->text,
                       "%.420s. This node has its data until it stops: save it now (kvcli backup FILE)",
                       which);
    }
    scrub_show_damage(replica);
}

bool lost_files_are_lost(const struct replica *replica)
{
    return replica->scrub->lost.text[0] != '\0';
}

void lost_files_on_looked(struct replica *replica, const struct disk_job *job)
{
    struct lost_files *files = replica->lost_files;
    const char *lost = replica->scrub->lost.text;
    const bool were_lost = lost_files_are_lost(replica);
    files->is_out = false;
    files->next_ms = replica->now_ms + LOOK_INTERVAL_MS;
    if (job->status == STORAGE_OK) {
        if (were_lost) {
            replica_log(replica, REPLICA_LOG_INFO, "files-found", "was=\"%s\"", lost);
            note(replica, NULL);
        }
        return;
    }
    note(replica, job->error.text);
    if (!were_lost || replica->now_ms - files->said_ms >= SAY_INTERVAL_MS) {
        files->said_ms = replica->now_ms;
        replica_log(replica, REPLICA_LOG_ERROR, "files-lost", "what=\"%s\"", lost);
    }
    if (were_lost) {
        successor_hand_over(replica, "files-lost");
    } else {
        files->next_ms += NEWS_MS;
    }
}

uint64_t lost_files_deadline_ms(const struct replica *replica)
{
    return replica->lost_files->is_out ? UINT64_MAX : replica->lost_files->next_ms;
}
