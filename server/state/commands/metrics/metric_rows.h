/* metric_rows.h: every metric of a node, one row each. Define METRIC_ROW and METRIC_SERIES, and include this
 * file.
 *
 * METRIC_ROW(id, kind, unit, value, name, help)
 *     One number. `value` is an expression of `node` (struct node_view) and COUNTED(), in the unit of the
 *     column before it. INFO shows the same numbers, by their ids (commands_info.c).
 * METRIC_SERIES(kind, function, name, help)
 *     Any number of them, told apart by labels: see metric_series.c.
 *
 * Names get "kvd_" in front. They are stable: dashboards and alerts of others use them. As Prometheus wants
 * it, they end with the unit, seconds or bytes, and those of counters with "_total".
 *
 * No include guard: it is included several times.
 */

METRIC_SERIES(GAUGE, metric_series_node, "node_info", "1; the labels say which node this is")
METRIC_ROW(UPTIME, GAUGE, MILLISECONDS, node->uptime_ms, "uptime_seconds", "Time since this node's start")

/* ---- the cluster ---- */
METRIC_ROW(LEADER_KNOWN, GAUGE, PLAIN, node->leader_id != 0, "leader_known", "1 if this node knows a leader")
METRIC_ROW(IS_LEADER, GAUGE, PLAIN, node->leader_id != 0 && node->leader_id == node->node_id, "is_leader",
           "1 if this node leads")
METRIC_ROW(LEADERLESS, GAUGE, MILLISECONDS, node->election_age_ms, "leaderless_seconds",
           "For how long this node has known no leader; 0 while it knows one")
METRIC_ROW(ELECTIONS, COUNTER, PLAIN, node->elections_total, "elections_won_total",
           "Times that this node became the leader")
METRIC_ROW(TERM, GAUGE, PLAIN, node->term, "term", "Raft's term, which rises with each election")
METRIC_ROW(CAN_LOSE, GAUGE, PLAIN, votes_can_lose(node), "failures_tolerated",
           "How many more nodes can fail without stopping writes")
METRIC_SERIES(GAUGE, metric_series_reachable, "member_reachable",
              "1 if this node is connected to the member, and hears from it")
METRIC_SERIES(GAUGE, metric_series_lag, "member_lag_entries",
              "Log entries that the member does not have on its disk yet; only the leader knows")
METRIC_SERIES(GAUGE, metric_series_standbys, "standby_lag_seconds",
              "How far the standby is behind: it has every acknowledged write older than this. A node "
              "that has not heard from the standby reports its own uptime")
METRIC_SERIES(GAUGE, metric_series_differs, "member_differs",
              "1 if the member's data is not what the others have; only the leader knows")
METRIC_SERIES(GAUGE, metric_series_clock_skew, "member_clock_skew_seconds",
              "How far the member's clock is ahead of the median of all; only the leader knows")
METRIC_ROW(COMMIT_INDEX, GAUGE, PLAIN, node->commit_index, "commit_index",
           "The last log entry that a majority has, as far as this node knows")
METRIC_ROW(APPLIED_INDEX, GAUGE, PLAIN, node->applied_index, "applied_index",
           "The last log entry whose commands this node has executed")
METRIC_ROW(ENTRIES_APPLIED, COUNTER, PLAIN, node->entries_applied_total, "entries_applied_total",
           "Log entries whose commands this node has executed")
METRIC_SERIES(HISTOGRAM, metric_series_commit_times, "commit_duration_seconds",
              "Time until a majority has an entry on disk; the leader measures one entry at a time")
METRIC_ROW(CLOCK_SKEW, GAUGE, MILLISECONDS, node->clock_skew_ms, "clock_skew_seconds",
           "How far this node's clock is ahead of those that it knows: the leader knows all")

METRIC_SERIES(GAUGE, metric_series_certificate_end, "certificate_end_timestamp_seconds",
              "When the certificate of this node, or that of its authority, ends, as Unix time")
METRIC_SERIES(GAUGE, metric_series_certificate_whole, "certificate_lifetime_seconds",
              "How long the certificate of this node is good altogether")
METRIC_SERIES(GAUGE, metric_series_ca_end, "ca_end_timestamp_seconds",
              "When the CA of this node ends, as Unix time. Of several, the one that is warned of first")
METRIC_SERIES(GAUGE, metric_series_ca_whole, "ca_lifetime_seconds", "How long that CA is good altogether")

/* ---- clients ---- */
METRIC_ROW(CLIENTS, GAUGE, PLAIN, node->clients_connected, "clients", "Connections of clients")
METRIC_ROW(GATEWAYS, GAUGE, PLAIN, node->gateways_count, "gateways",
           "Gateways that are attached to any member")
METRIC_ROW(CLIENTS_BLOCKED, GAUGE, PLAIN, node->clients_blocked, "clients_blocked",
           "Clients that wait in a blocking command")
METRIC_ROW(CLIENTS_MAX, GAUGE, PLAIN, node->clients_max, "clients_max", "How many connections there may be")
METRIC_ROW(CONNECTIONS, COUNTER, PLAIN, COUNTED(clients_total), "connections_total",
           "Connections of clients that were accepted")
METRIC_ROW(CONNECTIONS_REFUSED, COUNTER, PLAIN, COUNTED(clients_refused), "connections_refused_total",
           "Connections of clients that were refused, because there were too many")
METRIC_ROW(SLOW_READERS, COUNTER, PLAIN, COUNTED(slow_readers_total), "output_limit_disconnections_total",
           "Connections that were closed because they left too much output unread")
METRIC_ROW(DENIED_LOGINS, COUNTER, PLAIN, COUNTED(denied_logins_total), "acl_denied_logins_total",
           "Logins that failed")
METRIC_ROW(DENIED_COMMANDS, COUNTER, PLAIN, COUNTED(denied_commands_total), "acl_denied_commands_total",
           "Commands that an ACL denied")
METRIC_ROW(DENIED_KEYS, COUNTER, PLAIN, COUNTED(denied_keys_total), "acl_denied_keys_total",
           "Commands that an ACL denied because of a key")
METRIC_ROW(DENIED_CHANNELS, COUNTER, PLAIN, COUNTED(denied_channels_total), "acl_denied_channels_total",
           "Commands that an ACL denied because of a channel")
METRIC_ROW(DENIED_DATABASES, COUNTER, PLAIN, COUNTED(denied_databases_total), "acl_denied_databases_total",
           "Commands that an ACL denied because of a database")
METRIC_ROW(DENIED_CERTIFICATES, COUNTER, PLAIN, COUNTED(denied_certificates_total),
           "acl_denied_certificates_total", "Client certificates that named no enabled user")
METRIC_ROW(RECEIVED, COUNTER, PLAIN, COUNTED(input_bytes_total), "received_bytes_total",
           "Bytes that came from clients")
METRIC_ROW(SENT, COUNTER, PLAIN, COUNTED(output_bytes_total), "sent_bytes_total",
           "Bytes that went to clients")
METRIC_ROW(REQUESTS, COUNTER, PLAIN, COUNTED(commands_total), "requests_total",
           "Requests that came from clients, of any kind")
METRIC_ROW(READS, COUNTER, PLAIN, node->reads_total, "reads_total", "Reads of clients that were executed")
METRIC_ROW(WRITES, COUNTER, PLAIN, node->writes_total, "writes_total", "Writes of clients that were executed")
METRIC_SERIES(HISTOGRAM, metric_series_read_times, "read_duration_seconds",
              "Time from the arrival of a read to its reply")
METRIC_SERIES(HISTOGRAM, metric_series_write_times, "write_duration_seconds",
              "Time from the arrival of a write to its reply")
METRIC_SERIES(HISTOGRAM, metric_series_stage_times, "stage_duration_seconds",
              "Time of each stage of requests at this node")
METRIC_ROW(REDIRECTS, COUNTER, PLAIN, COUNTED(redirects_total), "redirects_total",
           "Requests that were sent to the leader (MOVED)")
METRIC_ROW(ITEMS_PUT_BACK, COUNTER, PLAIN, COUNTED(items_put_back_total), "items_put_back_total",
           "Items that a blocking command took for a client that was gone, and that went back")
METRIC_ROW(UNKNOWN_OUTCOMES, COUNTER, PLAIN, COUNTED(unknown_total), "unknown_outcomes_total",
           "Writes of which nobody could tell in time whether they happened (UNKNOWN)")
METRIC_ROW(READS_PENDING, GAUGE, PLAIN, node->reads_pending, "reads_pending", "Reads that are under way")
METRIC_ROW(WRITES_PENDING, GAUGE, PLAIN, node->writes_pending, "writes_pending", "Writes that are under way")
METRIC_ROW(REQUESTS_WAITING, GAUGE, PLAIN, node->commands_parked, "requests_waiting",
           "Requests that have not begun: they wait for a leader, or for earlier ones")
METRIC_ROW(ERRORS, COUNTER, PLAIN, COUNTED(error_replies_total), "error_replies_total",
           "All errors that were answered")
METRIC_SERIES(COUNTER, metric_series_errors, "errors_total", "Error replies, by error code")

/* ---- commands ---- */
METRIC_SERIES(COUNTER, metric_series_calls, "commands_total", "Commands that this node ran for clients")
METRIC_SERIES(COUNTER, metric_series_processing, "command_processing_seconds_total",
              "Time of the event loop that commands took, without their way through the log")
METRIC_SERIES(HISTOGRAM, metric_series_command_times, "command_duration_seconds",
              "Time from a command's arrival to its reply")

/* ---- messages ---- */
METRIC_ROW(SUBSCRIBERS, GAUGE, PLAIN, node->messages.subscribers, "subscribers",
           "Connections that have subscribed to a channel or pattern")
METRIC_ROW(SUBSCRIPTIONS, GAUGE, PLAIN, node->messages.subscriptions, "subscriptions",
           "Subscriptions of these connections")
METRIC_ROW(PUBLISHED, COUNTER, PLAIN, node->messages.published_total, "messages_published_total",
           "Messages that clients of this node have published")
METRIC_ROW(DELIVERED, COUNTER, PLAIN, node->messages.delivered_total, "messages_delivered_total",
           "Messages for subscribers of this node, counted for each of them")
METRIC_ROW(MESSAGES_WAITING, GAUGE, PLAIN, node->messages.waiting_bytes, "messages_waiting_bytes",
           "Memory of messages that subscribers have not taken yet")
METRIC_ROW(SUBSCRIBERS_DROPPED, COUNTER, PLAIN, node->messages.dropped_subscribers_total,
           "subscribers_dropped_total",
           "Subscribers that were closed: they read too slowly, or may have missed messages")

/* ---- client-side caching ---- */
METRIC_ROW(TRACKING_CLIENTS, GAUGE, PLAIN, node->tracking.clients, "tracking_clients",
           "Connections with CLIENT TRACKING on")
METRIC_ROW(TRACKING_KEYS, GAUGE, PLAIN, node->tracking.keys, "tracking_keys", "Keys in the tracking table")
METRIC_ROW(TRACKING_ITEMS, GAUGE, PLAIN, node->tracking.items, "tracking_items",
           "These keys, counted for each connection that has read them")
METRIC_ROW(TRACKING_PREFIXES, GAUGE, PLAIN, node->tracking.prefixes, "tracking_prefixes",
           "Prefixes that are tracked with BCAST")
METRIC_ROW(TRACKING_MEMORY, GAUGE, PLAIN, node->tracking.bytes, "tracking_memory_bytes",
           "Memory of tracked keys and prefixes")
METRIC_ROW(INVALIDATIONS, COUNTER, PLAIN, node->tracking.invalidations_total, "tracking_invalidations_total",
           "Invalidation messages for clients")
METRIC_ROW(TRACKING_EVICTIONS, COUNTER, PLAIN, node->tracking.evicted_total, "tracking_evictions_total",
           "Keys that were invalidated because the tracking table was full")
METRIC_ROW(TRACKING_DROPPED, COUNTER, PLAIN, node->tracking.dropped_total, "tracking_clients_dropped_total",
           "Connections that were closed because their caches may be stale")

/* ---- keys ---- */
METRIC_ROW(KEYS, GAUGE, PLAIN, node->key_count, "keys", "Keys")
METRIC_SERIES(GAUGE, metric_series_databases, "database_keys", "Keys of each database that has any")
METRIC_SERIES(
    GAUGE, metric_series_queue_lengths, "queue_length",
    "Items of each list and sorted set that the setting `queues` names; of a stream, its largest lag")
METRIC_SERIES(GAUGE, metric_series_sorted_queues, "queue_is_sorted", "1 if that key holds a sorted set")
METRIC_SERIES(GAUGE, metric_series_group_lags, "queue_group_lag",
              "Entries that a consumer group has not read yet")
METRIC_SERIES(GAUGE, metric_series_group_pending, "queue_group_pending",
              "Entries that a consumer group has read and not acknowledged")
METRIC_SERIES(GAUGE, metric_series_group_idle_times, "queue_group_idle_seconds",
              "The longest idle time of a consumer group's pending entries")
METRIC_ROW(KEYS_EXPIRING, GAUGE, PLAIN, node->expiring_keys, "keys_expiring", "Keys that have a time to live")
METRIC_ROW(KEYS_FOUND, COUNTER, PLAIN, COUNTED(keys_found_total), "keys_found_total",
           "Keys that were read, and were there")
METRIC_ROW(KEYS_MISSED, COUNTER, PLAIN, COUNTED(keys_missed_total), "keys_missed_total",
           "Keys that were read, and were not there")
METRIC_ROW(KEYS_EXPIRED, COUNTER, PLAIN, COUNTED(keys_expired_total), "keys_expired_total",
           "Keys whose time was over; the leader counts them")
METRIC_ROW(KEYS_EVICTED, COUNTER, PLAIN, COUNTED(keys_evicted_total), "keys_evicted_total",
           "Keys of caches that were removed to stay within maxmemory; the leader counts them")

/* ---- disk ---- */
METRIC_ROW(DISK_FREE, GAUGE, PLAIN, node->disk_free_bytes, "disk_free_bytes",
           "Free bytes of the filesystem, beyond what this node has reserved")
METRIC_ROW(LOW_SPACE, GAUGE, PLAIN, node->low_space, "low_space",
           "1 if disk or log are nearly full, so that this node needs its reserve")
METRIC_ROW(IMPORT_STATE, GAUGE, PLAIN, node->import_state, "import_state",
           "1 while an import is open; 2 if that keeps clients from writing")
METRIC_ROW(LOG_BYTES, GAUGE, PLAIN, node->log_bytes, "log_bytes", "Size of the entries in the log")
METRIC_ROW(LOG_LIMIT, GAUGE, PLAIN, node->log_limit_bytes, "log_limit_bytes",
           "With more in the log, writes that make the data grow are refused")
METRIC_ROW(LOG_FILE, GAUGE, PLAIN, node->log_file_bytes, "log_file_bytes", "Size of the log's files")
METRIC_ROW(DATA_BYTES, GAUGE, PLAIN, node->data_bytes, "data_bytes",
           "Size of the stored data, without the empty parts of its pages; as of the last checkpoint, unless "
           "there are cache databases")
METRIC_ROW(DATA_LIMIT, GAUGE, PLAIN, node->data_limit_bytes, "data_limit_bytes",
           "Above this size, writes that add data are refused")
METRIC_ROW(MAP_FILE, GAUGE, PLAIN, node->map_file_bytes, "data_file_bytes", "Size of the data's file")
METRIC_ROW(CHECKPOINT_RUNNING, GAUGE, PLAIN, node->checkpoint_running, "checkpoint_running",
           "1 while a checkpoint is being written")
METRIC_ROW(CHECKPOINTS, COUNTER, PLAIN, node->checkpoints_total, "checkpoints_total",
           "Checkpoints: times that changes of the data were written to its file")
METRIC_ROW(CHECKPOINT_TIME, COUNTER, MILLISECONDS, node->checkpoints_ms_total, "checkpoint_seconds_total",
           "Time that checkpoints took")
METRIC_ROW(DAMAGED, GAUGE, PLAIN, node->damage != NULL && node->damage[0] != '\0', "damaged",
           "1 if this node has found damage on its disk")
METRIC_ROW(RECENT_REPAIRS, GAUGE, PLAIN, node->recent_repairs, "recent_repairs",
           "Repairs of its own files that this node has begun in the last 24 hours")
METRIC_ROW(SCRUBS, COUNTER, PLAIN, node->scrubs_total, "scrubs_total",
           "Times that all on this node's disk was checked for damage")

/* ---- copies ---- */
METRIC_ROW(SNAPSHOTS_SENT, COUNTER, PLAIN, node->snapshots_sent_total, "snapshots_sent_total",
           "Whole copies of the data that members got from this node")
METRIC_ROW(SNAPSHOTS_FAILED, COUNTER, PLAIN, node->snapshots_failed_total, "snapshots_failed_total",
           "Whole copies of the data that were given up on their way to members")
METRIC_ROW(SNAPSHOTS_INSTALLED, COUNTER, PLAIN, node->snapshots_installed_total, "snapshots_installed_total",
           "Whole copies of the data that this node got from others")
METRIC_ROW(BACKUPS, COUNTER, PLAIN, node->backups_total, "backups_total", "Backups that this node sent whole")
METRIC_ROW(BACKUPS_FAILED, COUNTER, PLAIN, node->backups_failed_total, "backups_failed_total",
           "Backups that broke off")
METRIC_ROW(LAST_BACKUP, GAUGE, MILLISECONDS, node->last_backup_ms, "last_backup_timestamp_seconds",
           "Unix time at which the last complete backup of any member began; 0 if none is known")
METRIC_ROW(ARCHIVED, GAUGE, MILLISECONDS, node->archived_ms, "archive_timestamp_seconds",
           "Unix time up to which kvcli archive has all writes, as it last told this node. 0: it has "
           "never reported. 1: the archive cannot be restored")
METRIC_ROW(OFFSITE_BACKUP, GAUGE, MILLISECONDS, node->offsite.newest_ms, "offsite_backup_timestamp_seconds",
           "Unix time of the newest moment in object storage. 0: none is known. 1: no upload has succeeded")
METRIC_ROW(OFFSITE_ARCHIVE, GAUGE, MILLISECONDS, node->offsite.archive_ms,
           "offsite_archive_timestamp_seconds",
           "Unix time up to which the bucket of kvcli archive has all writes, as it last told this node")

/* ---- the process ---- */
METRIC_ROW(MEMORY, GAUGE, PLAIN, node->memory_resident_bytes, "memory_resident_bytes",
           "Memory of this process")
METRIC_ROW(MEMORY_PEAK, GAUGE, PLAIN, node->usage.memory_peak_bytes, "memory_peak_bytes",
           "The most memory that this process had since its start")
METRIC_ROW(MACHINE_MEMORY, GAUGE, PLAIN, node->usage.machine_memory_bytes, "machine_memory_bytes",
           "Memory of the machine")
METRIC_ROW(CLIENT_MEMORY, GAUGE, PLAIN, node->client_memory_bytes, "client_memory_bytes",
           "Memory of requests that are not complete")
METRIC_ROW(BUFFER, GAUGE, PLAIN, node->buffer_bytes, "write_buffer_bytes",
           "Memory of changes that are not in the data's file yet")
METRIC_ROW(CPU_USER, COUNTER, MICROSECONDS, node->usage.user_us, "cpu_user_seconds_total",
           "Processor time of this process")
METRIC_ROW(CPU_SYSTEM, COUNTER, MICROSECONDS, node->usage.system_us, "cpu_system_seconds_total",
           "Processor time that the system took for this process")
METRIC_ROW(LOOP_USER, COUNTER, MICROSECONDS, node->usage.loop_user_us, "loop_cpu_user_seconds_total",
           "Processor time of the thread that runs commands. That thread can use at most one core")
METRIC_ROW(LOOP_SYSTEM, COUNTER, MICROSECONDS, node->usage.loop_system_us, "loop_cpu_system_seconds_total",
           "Processor time that the system took for the thread that runs commands")
