/* log_export.h: RAFT LOG, which gives committed entries to `kvcli archive`. See log_export.c. */
#ifndef LOG_EXPORT_H
#define LOG_EXPORT_H

#include "client.h"
#include "disk_job.h"

/* For the client's first request. False: the entries are being read; ask again after replica_wake(). */
bool log_export_is_ready(struct replica_client *client, uint64_t first);
/* Then this answers the request, whose slot is SLOT_DELAYED. */
void log_export_answer(struct replica_client *client, uint64_t number, int64_t behind_ms);
void log_export_on_read(struct replica *replica, struct disk_job *job); /* takes the job */
/* RAFT OFFSITE. For an archive, `ms` is like `behind_ms`. For a backup it is its Unix time, or 0 if the
 * upload has failed. */
void log_export_note_offsite(const struct replica_client *client, bool is_archive, uint64_t ms);

#endif
