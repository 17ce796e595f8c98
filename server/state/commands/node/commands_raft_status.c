/* commands_raft_status.c: RAFT STATUS, the state of the consensus as one node sees it, for people and for
 * kvcli.
 *
 * The form of STATUS is stable: lines "key:value" ended by LF, in this order; new keys may be added, so
 * readers skip what they do not know. Numbers are decimal, "yes"/"no" are flags, an unknown address is empty.
 *
 *   node_id
 *   role               leader, follower, candidate, ...; "forming" before the cluster is formed
 *   term, vote         vote 0: none
 *   leader_id          0: none known
 *   leader_address     host:port for this client; empty if unknown
 *   leader_ready       yes or no
 *   transferee         0: none
 *   leader_priority    this node's setting
 *   preferred_id       the leader: the voter of a higher priority that is next to lead; 0: none
 *   preferred_wait_ms  ... and how soon, if it is fit all that time
 *   commit_index, applied_index, last_index, last_term, durable_index, first_index, map_durable_index
 *   election_age_ms    0: a leader is known
 *   state_ok, formed   yes or no
 *   cluster_id, disk_id
 *   key_count
 *   digest             16 hex digits
 *   log_time_ms, clock_skew_ms
 *   rules_version      in force; rises when all members know newer ones
 *   rules_known        the newest that this node's kvd knows
 *   uptime_ms, version, build
 *   low_space          yes or no: disk or log are nearly full, what makes the data grow is refused
 *   disk_free_bytes    of the filesystem, for anybody
 *   log_room_bytes, map_room_bytes   can be written without asking the disk for more
 *   data_bytes, data_file_bytes, data_used_bytes, data_disk_bytes   what is stored; all pages of the data
 *                      file; those that are not free; the file with the room that is reserved in it
 *   compaction         of the data file: none, copying, waiting (for its readers), switching, done, failed
 *   compaction_bytes, compaction_error   what it has copied, of about data_bytes; why it has failed
 *   low_space_nodes    ids of the members that are low on space, as far as this node knows, by commas
 *   digest_differs     the leader: ids of the members whose data is not what the others have, by commas
 *   forgetful          ids of the members whose disk has less than they had confirmed, by commas
 *   damage             what the scrub found on this node's disk; empty: nothing
 *   repair, recent_repairs   what it does about damage; repairs in the last 24 hours
 *   scrubs_total       passes of the scrub since the start
 *   warnings           about this node's settings, by commas: the events that its log explained at the start
 *   snapshot_from      a snapshot from this member is being loaded; 0: none
 *   snapshot_index, snapshot_keys, snapshot_bytes   of that one: its position, what has arrived
 *   snapshots_sent_total, snapshots_failed_total, snapshots_installed_total   by this node since its start:
 *                      sent whole, given up while they were sent, received
 *   gateways           how many are attached to any member, and a line for each of the first ones:
 *   gateway_<n>:name=,node=   and, once it has told them, user=,cas=,lost_at_restart=yes|no (gateway_facts.h)
 *   forced             how often a lost majority was given up, and so many lines:
 *   forced_<n>:time_ms=,node=,cluster_id=,last_term=,last_index=,commit_index=
 *                      when, by which survivor, the id of the cluster until then, the end of its log, and how
 *                      far it knew that it was committed; in the order in which it happened
 *   membership_index   of the entry that set the members; 0: those that formed the cluster
 *   membership         stable; changing: not committed yet; joint: old and new voters decide together
 *   members            how many member lines follow
 *   member_<id>:host=,port=,bus_host=,bus_port=,self=yes|no,leader=yes|no,connected=yes|no,
 *               progress=,match=,next=,active=yes|no,kind=voter|learner|outgoing|none,goal=,rules=,
 *               snapshot_keys=,snapshot_keys_total=,snapshot_bytes=,bus_tls=yes|no,bus_secret=yes|old|no
 *               and for a standby standby=yes,lag_ms= (0: not known); incoming=yes, loading=yes and
 *               stalled_ms= if they apply   (all in one line)
 *   problem_<id>       why this node could not connect to that member the last time; only while it is not
 *                      connected
 *   write_obstacles    if any, a sum: 1 above maxmemory, 2 there is no room, 4 CLIENT PAUSE; not in INFO
 *   offsite_backup_ms  the newest moment that object storage has; 0: none is known; not in INFO
 *   offsite_unconfirmed  1, only if a bucket is in use and no backup is known to be in it; not in INFO
 *   archive_heard_ms, archive_complete_ms   if an archive is known; not in INFO
 *   wall_clock_ms      if an archive or offsite_backup_ms is known; not in INFO
 *   lost_gateway_<n>   its name; not in INFO
 *   verdict, verdict_<name>   see verdict.h; not in INFO
 *   machine_<name>     see machine_facts.h; not in INFO
 *   setting_<name>     each one that can be set for all nodes; not in INFO
 *
 * One member line for each member, the leader (or the last known one) first, then by id. progress, match,
 * next and active are the leader's knowledge of a follower: elsewhere they are "unknown", 0, 0 and "no". An
 * outgoing one votes until the change is done. goal is what is to become of a learner: "join" (it has not
 * come yet), "voter", "replace-<id>", or empty. rules is the newest version of the rules that it can go by,
 * as far as this node has heard; 0: it has not. snapshot_* is how far the stream of a snapshot to it is,
 * where this node sends one: keys of all keys, and bytes; all 0 otherwise; when all keys are sent the member
 * sorts its indexes and writes. bus_tls and bus_secret say how the connections with it are protected; empty:
 * there is none. INFO's section Raft has the same lines, with "raft_" before each key.
 */
#include "allocate.h"
#include "command_local.h"
#include "command_text.h"
#include "gateway_facts.h"
#include "load_history.h"
#include "metrics.h"
#include "minimum.h"
#include "node_rows.h"
#include "shared_row.h"
#include "time_histogram.h"
#include "verdict.h"

#include <stdlib.h>
#include <string.h>

struct status_writer {
    struct byte_buffer *text;
    const char *prefix;
    const char *line_end;
};

static void write_text(const struct status_writer *writer, const char *key, const char *value)
{
    command_text_append(writer->text, "%s%s:%s%s", writer->prefix, key, value == NULL ? "" : value,
                        writer->line_end);
}

static void write_number(const struct status_writer *writer, const char *key, uint64_t value)
{
    command_text_append(writer->text, "%s%s:%llu%s", writer->prefix, key, (unsigned long long)value,
                        writer->line_end);
}

static void write_metric(const struct status_writer *writer, const char *key, const struct node_view *node,
                         enum metric metric)
{
    command_text_append(writer->text, "%s%s:%lld%s", writer->prefix, key,
                        (long long)metric_for_info(metric, node), writer->line_end);
}

static void write_members(const struct status_writer *writer, const char *key, const struct node_view *node,
                          bool (*is_in)(const struct node_view_member *member))
{
    const char *separator = "";
    command_text_append(writer->text, "%s%s:", writer->prefix, key);
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (is_in(&node->members[i])) {
            command_text_append(writer->text, "%s%llu", separator,
                                (unsigned long long)node->members[i].node_id);
            separator = ",";
        }
    }
    command_text_append(writer->text, "%s", writer->line_end);
}

static bool is_low_on_space(const struct node_view_member *member)
{
    return member->low_space;
}

static bool differs(const struct node_view_member *member)
{
    return member->differs;
}

static bool is_forgetful(const struct node_view_member *member)
{
    return member->is_forgetful;
}

static const char *yes_no(bool value)
{
    return value ? "yes" : "no";
}

static void write_leader_address(const struct status_writer *writer, const struct node_view *node)
{
    command_text_append(writer->text, "%sleader_address:", writer->prefix);
    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        if (node->leader_id != 0 && member->node_id == node->leader_id && member->port != 0) {
            command_text_append(writer->text, "%s:%u", member->host, member->port);
        }
    }
    command_text_append(writer->text, "%s", writer->line_end);
}

static void write_forced(const struct status_writer *writer, const struct node_view *node)
{
    write_number(writer, "forced", node->forced_count);
    for (uint32_t i = 0; i < node->forced_count; i++) {
        const struct node_view_forced *forced = &node->forced[i];
        command_text_append(writer->text,
                            "%sforced_%u:time_ms=%llu,node=%llu,cluster_id=%s,last_term=%llu,last_index=%llu,"
                            "commit_index=%llu%s",
                            writer->prefix, i + 1, (unsigned long long)forced->time_ms,
                            (unsigned long long)forced->node_id, forced->cluster_id,
                            (unsigned long long)forced->last_term, (unsigned long long)forced->last_index,
                            (unsigned long long)forced->commit_index, writer->line_end);
    }
}

static void write_goal(const struct status_writer *writer, const struct node_view_member *member)
{
    if (!member->disk_known && !member->is_self) {
        command_text_append(writer->text, "join");
    } else if (member->replaces != 0) {
        command_text_append(writer->text, "replace-%llu", (unsigned long long)member->replaces);
    } else if (member->becomes_voter) {
        command_text_append(writer->text, "voter");
    }
}

/* One line, whatever the other node has said. */
static void write_problem(const struct status_writer *writer, const struct node_view_member *member)
{
    command_text_append(writer->text, "%sproblem_%llu:", writer->prefix, (unsigned long long)member->node_id);
    for (const char *at = member->bus_problem; *at != '\0'; at++) {
        command_text_append(writer->text, "%c", *at == '\n' || *at == '\r' ? ' ' : *at);
    }
    command_text_append(writer->text, "%s", writer->line_end);
}

static void write_member(const struct status_writer *writer, const struct node_view_member *member)
{
    command_text_append(writer->text, "%smember_%llu:host=%s,port=%u,bus_host=%s,bus_port=%u", writer->prefix,
                        (unsigned long long)member->node_id, member->host, member->port, member->bus_host,
                        member->bus_port);
    bool known = member->progress_known;
    command_text_append(
        writer->text,
        ",self=%s,leader=%s,connected=%s,progress=%s,match=%llu,next=%llu,active=%s,kind=%s,goal=",
        yes_no(member->is_self), yes_no(member->is_leader), yes_no(member->connected),
        known ? member->progress : "unknown", known ? (unsigned long long)member->match_index : 0,
        known ? (unsigned long long)member->next_index : 0, yes_no(known && member->recently_active),
        member->kind == NULL ? "none" : member->kind);
    write_goal(writer, member);
    command_text_append(writer->text, ",rules=%u", member->rules_known);
    command_text_append(writer->text, ",snapshot_keys=%llu,snapshot_keys_total=%llu,snapshot_bytes=%llu",
                        (unsigned long long)member->snapshot_keys,
                        (unsigned long long)member->snapshot_keys_total,
                        (unsigned long long)member->snapshot_bytes);
    command_text_append(writer->text, ",bus_tls=%s,bus_secret=%s",
                        member->bus_tls != NULL ? member->bus_tls : "",
                        member->bus_secret != NULL ? member->bus_secret : "");
    if (member->is_standby) {
        command_text_append(writer->text, ",standby=yes,lag_ms=%llu",
                            (unsigned long long)member->standby_lag_ms);
    }
    if (member->is_incoming) {
        command_text_append(writer->text, ",incoming=yes");
    }
    if (node_view_is_loading(member)) {
        command_text_append(writer->text, ",loading=yes");
    }
    if (member->vitals.stalled_ms >= JUDGEMENT_STALLED_MS) {
        command_text_append(writer->text, ",stalled_ms=%llu", (unsigned long long)member->vitals.stalled_ms);
    }
    command_text_append(writer->text, "%s", writer->line_end);
    if (member->bus_problem != NULL) {
        write_problem(writer, member);
    }
}

/* The user is written as in a URL, so that no name can end its field or its line. */
static void write_gateway_facts(struct byte_buffer *text, const struct gateway_facts *facts)
{
    command_text_append(text, ",user=");
    for (const char *at = facts->user; *at != '\0'; at++) {
        if ((*at >= 'a' && *at <= 'z') || (*at >= 'A' && *at <= 'Z') ||
            strchr("0123456789-._", *at) != NULL) {
            byte_buffer_append(text, at, 1);
        } else {
            command_text_append(text, "%%%02X", (unsigned)(uint8_t)*at);
        }
    }
    command_text_append(text, ",cas=");
    byte_buffer_append(text, facts->cas, strlen(facts->cas));
    command_text_append(text, ",lost_at_restart=%s", facts->is_lost_at_restart ? "yes" : "no");
}

static void write_gateways(const struct status_writer *writer, const struct node_view *node)
{
    write_metric(writer, "gateways", node, METRIC_GATEWAYS);
    for (uint32_t i = 0; i < node->gateways_count && i < NODE_VIEW_GATEWAYS_MAX; i++) {
        command_text_append(writer->text, "%sgateway_%u:name=%s,node=%llu", writer->prefix, i,
                            node->gateways[i].name, (unsigned long long)node->gateways[i].node_id);
        if (node->gateway_facts[i] != NULL) {
            write_gateway_facts(writer->text, node->gateway_facts[i]);
        }
        command_text_append(writer->text, "%s", writer->line_end);
    }
}

static void write_data_file(const struct status_writer *writer, const struct node_view *node)
{
    write_metric(writer, "data_bytes", node, METRIC_DATA_BYTES);
    write_metric(writer, "data_file_bytes", node, METRIC_MAP_FILE);
    write_number(writer, "data_used_bytes", node->map_used_bytes);
    write_number(writer, "data_disk_bytes", node->map_disk_bytes);
    write_text(writer, "compaction", node->compaction);
    write_number(writer, "compaction_bytes", node->compaction_bytes);
    write_text(writer, "compaction_error", node->compaction_error);
}

void command_write_raft_status(struct byte_buffer *text, const struct node_view *node, const char *prefix,
                               const char *line_end)
{
    const struct status_writer writer = {.text = text, .prefix = prefix, .line_end = line_end};
    write_number(&writer, "node_id", node->node_id);
    write_text(&writer, "role", node->role);
    write_metric(&writer, "term", node, METRIC_TERM);
    write_number(&writer, "vote", node->vote);
    write_number(&writer, "leader_id", node->leader_id);
    write_leader_address(&writer, node);
    write_text(&writer, "leader_ready", yes_no(node->leader_ready));
    write_number(&writer, "transferee", node->transferee);
    write_number(&writer, "leader_priority", node->leader_priority);
    write_number(&writer, "preferred_id", node->preferred_id);
    write_number(&writer, "preferred_wait_ms", node->preferred_wait_ms);
    write_metric(&writer, "commit_index", node, METRIC_COMMIT_INDEX);
    write_metric(&writer, "applied_index", node, METRIC_APPLIED_INDEX);
    write_number(&writer, "last_index", node->last_index);
    write_number(&writer, "last_term", node->last_term);
    write_number(&writer, "durable_index", node->durable_index);
    write_number(&writer, "first_index", node->first_index);
    write_number(&writer, "map_durable_index", node->map_durable_index);
    write_metric(&writer, "election_age_ms", node, METRIC_LEADERLESS);
    write_text(&writer, "state_ok", yes_no(node->state_ok));
    write_text(&writer, "formed", yes_no(node->formed));
    write_text(&writer, "cluster_id", node->cluster_id);
    write_text(&writer, "disk_id", node->disk_id);
    write_metric(&writer, "key_count", node, METRIC_KEYS);
    command_text_append(text, "%sdigest:%016llx%s", prefix, (unsigned long long)node->digest, line_end);
    write_number(&writer, "log_time_ms", node->log_time_ms);
    write_metric(&writer, "clock_skew_ms", node, METRIC_CLOCK_SKEW);
    write_number(&writer, "import_state", node->import_state);
    write_number(&writer, "rules_version", node->rules_version);
    write_number(&writer, "rules_known", node->rules_known);
    write_metric(&writer, "uptime_ms", node, METRIC_UPTIME);
    write_text(&writer, "version", node->version);
    write_text(&writer, "build", node->build);
    write_text(&writer, "low_space", yes_no(metric_for_info(METRIC_LOW_SPACE, node) != 0));
    write_metric(&writer, "disk_free_bytes", node, METRIC_DISK_FREE);
    write_number(&writer, "log_room_bytes", node->log_room_bytes);
    write_number(&writer, "map_room_bytes", node->map_room_bytes);
    write_data_file(&writer, node);
    write_members(&writer, "low_space_nodes", node, is_low_on_space);
    write_members(&writer, "digest_differs", node, differs);
    write_members(&writer, "forgetful", node, is_forgetful);
    write_text(&writer, "damage", node->damage);
    write_text(&writer, "repair", node_view_repair_name(node->repair));
    write_metric(&writer, "recent_repairs", node, METRIC_RECENT_REPAIRS);
    write_metric(&writer, "scrubs_total", node, METRIC_SCRUBS);
    write_text(&writer, "warnings", node->warnings);
    write_number(&writer, "snapshot_from", node->snapshot_from);
    write_number(&writer, "snapshot_index", node->snapshot_index);
    write_number(&writer, "snapshot_keys", node->snapshot_keys);
    write_number(&writer, "snapshot_bytes", node->snapshot_bytes);
    write_metric(&writer, "snapshots_sent_total", node, METRIC_SNAPSHOTS_SENT);
    write_metric(&writer, "snapshots_failed_total", node, METRIC_SNAPSHOTS_FAILED);
    write_metric(&writer, "snapshots_installed_total", node, METRIC_SNAPSHOTS_INSTALLED);
    write_gateways(&writer, node);
    write_forced(&writer, node);
    write_number(&writer, "membership_index", node->membership_index);
    write_text(&writer, "membership", node->membership);
    write_number(&writer, "members", node->members_count);
    for (uint32_t i = 0; i < node->members_count; i++) {
        write_member(&writer, &node->members[i]);
    }
}

enum { SHOWN_VALUE_BYTES_MAX = 100 };

/* So that kvcli status can compare them. A password is not shown. */
static void write_settings(struct byte_buffer *text, const struct node_view_settings *settings)
{
    const char *name, *value;
    for (uint32_t i = 0; settings->get != NULL && settings->get(settings->context, i, &name, &value); i++) {
        const struct argument word = argument_of_text(name);
        if (shared_setting_name(&word) != NULL) {
            command_text_append(text, "setting_%s:%.*s\n", name,
                                (int)min_u64(strcspn(value, "\r\n"), SHOWN_VALUE_BYTES_MAX), value);
        }
    }
}

static void write_archive(const struct status_writer *writer, const struct node_view *node)
{
    write_number(writer, "offsite_backup_ms", offsite_moment_ms(node->offsite));
    if (offsite_is_unconfirmed(node->offsite)) {
        write_number(writer, "offsite_unconfirmed", 1);
    }
    if (archive_is_known(node->archive, node->wall_clock_ms) || offsite_moment_ms(node->offsite) != 0) {
        write_number(writer, "wall_clock_ms", node->wall_clock_ms);
    }
    if (archive_is_known(node->archive, node->wall_clock_ms)) {
        write_number(writer, "archive_heard_ms", node->archive.heard_ms);
        write_number(writer, "archive_complete_ms", node->archive.complete_ms);
    }
}

/* The median of the last seconds. If they were idle: since the start. */
static uint64_t usual_us(const struct node_view *node, enum load_stage stage)
{
    enum { SECONDS_MIN = 3 };
    const struct load_of_node *own =
        load_summary_find(load_history_sum(node->load, LOAD_RECENT), node->node_id);
    const uint32_t seconds = own == NULL ? 0 : own->means[stage].count;
    return (seconds >= SECONDS_MIN ? own->means[stage].ns[seconds / 2]
                                   : time_histogram_percentile(&node->stage_times[stage], 0.5)) /
           1000;
}

static void write_machine(const struct status_writer *writer, const struct node_view *node)
{
    struct machine_facts facts = node->machine;
    if (facts.memory_bytes == 0) {
        return;
    }
    facts.sync_us = usual_us(node, STAGE_SYNC);
    facts.round_trip_us = node->leader_id == node->node_id ? 0 : usual_us(node, STAGE_NETWORK);
#define WRITE_NUMBER(name) write_number(writer, #name, facts.name);
    MACHINE_NUMBERS(WRITE_NUMBER)
#undef WRITE_NUMBER
    write_text(writer, "filesystem", facts.filesystem);
}

static void write_verdict(struct byte_buffer *text, const struct node_view *node)
{
    struct verdict *verdict = allocate(sizeof *verdict);

    verdict_make(verdict, node);
    verdict_write(verdict, text);
    free(verdict);
}

/* RAFT STATUS [READ]. With READ it goes the way of a read, and so needs a majority. */
void command_raft_status(struct command_context *context)
{
    struct byte_buffer text = {0};
    if (context->arguments_count > 2) {
        if (context->arguments_count > 3 || !command_word_is(&context->arguments[2], "read")) {
            reply_error(context->reply, ERROR_SYNTAX);
            return;
        }
        if (!context->local->is_up_to_date) {
            command_end_as(context, COMMAND_NEEDS_READ_INDEX);
            return;
        }
    }
    command_write_raft_status(&text, context->local->node, "", "\n");
    if (context->local->node->write_obstacles != 0) {
        command_text_append(&text, "write_obstacles:%u\n", (unsigned)context->local->node->write_obstacles);
    }
    write_archive(&(struct status_writer){&text, "", "\n"}, context->local->node);
    for (uint32_t i = 0; i < context->local->node->lost_gateways_count; i++) {
        command_text_append(&text, "lost_gateway_%u:%s\n", i, context->local->node->lost_gateways[i]);
    }
    write_verdict(&text, context->local->node);
    write_machine(&(struct status_writer){&text, "machine_", "\n"}, context->local->node);
    write_settings(&text, &context->local->node->settings);
    reply_verbatim_text(context->reply, (const char *)byte_buffer_front(&text), byte_buffer_size(&text));
    byte_buffer_deinit(&text);
}
