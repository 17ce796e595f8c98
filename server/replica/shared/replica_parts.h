/* replica_parts.h: the table of the parts of a replica.
 *
 * A row is ROW(name, type, start, deadline_ms, destroy). It stands for replica->name, a `struct type` that is
 * zeroed at first. Only those who include the part's header can look into it. Each function takes the
 * replica:
 * - start() is called in the order of the rows, and destroy() in the opposite order. NO_STEP: there is none.
 * - deadline_ms() says when the part has work, once Raft runs. NEVER: only after something else has happened.
 *
 * What the parts do in a turn is written out in turn.c, because that order is the design.
 */
#ifndef REPLICA_PARTS_H
#define REPLICA_PARTS_H

#define REPLICA_PARTS(ROW)                                                                                   \
    ROW(statistics, statistics, NO_STEP, NEVER, statistics_deinit)                                           \
    ROW(caches, caches, NO_STEP, caches_deadline_ms, caches_destroy)                                         \
    ROW(compaction, compaction, NO_STEP, compaction_deadline_ms, NO_STEP)                                    \
    ROW(snapshots, snapshots, NO_STEP, NEVER, snapshot_destroy)                                              \
    ROW(persist, persistence, NO_STEP, persist_deadline_ms, persist_destroy)                                 \
    ROW(page_reads, page_reads, page_reads_start, NEVER, page_reads_destroy)                                 \
    ROW(notifications, notifications, NO_STEP, NEVER, notifications_deinit)                                  \
    ROW(channels, channels, channels_start, NEVER, channels_destroy)                                         \
    ROW(gateways, gateway_table, NO_STEP, NEVER, NO_STEP)                                                    \
    ROW(waiters, waiters, replicated_tables_start, NEVER, replicated_tables_destroy)                         \
    ROW(sessions, sessions, sessions_start, sessions_deadline_ms, sessions_destroy)                          \
    ROW(forwarding, forwarding, NO_STEP, forwarding_deadline_ms, forwarding_destroy)                         \
    ROW(batches, batches, NO_STEP, batch_deadline_ms, batches_destroy)                                       \
    ROW(deferred_polls, deferred_polls, NO_STEP, NEVER, deferred_polls_destroy)                              \
    ROW(skips, skips, NO_STEP, NEVER, skips_deinit)                                                          \
    ROW(application, application, NO_STEP, NEVER, apply_destroy)                                             \
    ROW(backups, backups, NO_STEP, NEVER, NO_STEP)                                                           \
    ROW(checkpointing, checkpointing, NO_STEP, checkpoint_deadline_ms, NO_STEP)                              \
    ROW(clocks, clocks, NO_STEP, NEVER, NO_STEP)                                                             \
    ROW(disk_space, disk_space, NO_STEP, disk_space_deadline_ms, NO_STEP)                                    \
    ROW(disk_steps, disk_steps, NO_STEP, NEVER, NO_STEP)                                                     \
    ROW(formation, formation, NO_STEP, NEVER, NO_STEP)                                                       \
    ROW(history, history, NO_STEP, NEVER, NO_STEP)                                                           \
    ROW(join, join, NO_STEP, join_deadline_ms, NO_STEP)                                                      \
    ROW(leader_story, leader_story, NO_STEP, NEVER, NO_STEP)                                                 \
    ROW(link_time, link_time, NO_STEP, link_time_deadline_ms, NO_STEP)                                       \
    ROW(lost_files, lost_files, NO_STEP, lost_files_deadline_ms, NO_STEP)                                    \
    ROW(map_readers, map_readers, NO_STEP, NEVER, NO_STEP)                                                   \
    ROW(member_story, member_story, NO_STEP, NEVER, NO_STEP)                                                 \
    ROW(membership, membership, NO_STEP, NEVER, NO_STEP)                                                     \
    ROW(old_cluster, old_cluster, NO_STEP, old_cluster_deadline_ms, NO_STEP)                                 \
    ROW(peers, peers, NO_STEP, NEVER, NO_STEP)                                                               \
    ROW(priorities, priorities, NO_STEP, NEVER, NO_STEP)                                                     \
    ROW(promises, promises, NO_STEP, NEVER, NO_STEP)                                                         \
    ROW(repair, repair, NO_STEP, repair_deadline_ms, NO_STEP)                                                \
    ROW(reports, reports, NO_STEP, report_deadline_ms, NO_STEP)                                              \
    ROW(returning_clients, returning_clients, NO_STEP, NEVER, NO_STEP)                                       \
    ROW(scrub, replica_scrub, NO_STEP, scrub_deadline_ms, NO_STEP)                                           \
    ROW(senders, senders, NO_STEP, NEVER, senders_destroy)                                                   \
    ROW(shutdown, shutdown, NO_STEP, shutdown_deadline_ms, NO_STEP)                                          \
    ROW(story, node_view_story, NO_STEP, NEVER, NO_STEP)                                                     \
    ROW(verdicts, verdicts, NO_STEP, verdicts_deadline_ms, NO_STEP)                                          \
    ROW(vitals, vitals, NO_STEP, vitals_deadline_ms, NO_STEP)

#endif
