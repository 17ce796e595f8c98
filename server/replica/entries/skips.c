/* skips.c: see skips.h. */
#include "skips.h"

#include "checkpoint.h"
#include "leader_commands.h"
#include "minimum.h"
#include "peers.h"
#include "persist.h"
#include "replica_state.h"
#include "rules.h"
#include "transaction_walk.h"
#include "versions.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { READ_BYTES_PER_TURN = 4 << 20, TELL_INTERVAL_MS = 5000, END_SIGN = '-' };

static struct argument rules_of_row(const struct replica *replica)
{
    const struct map_row row = map_get_row(replica->map, MAP_ROW_SKIPS);
    return (struct argument){.bytes = row.bytes, .size = row.size};
}

static void append_rule(struct byte_buffer *list, const struct skip_rule *rule)
{
    char text[SKIP_RULE_BYTES_MAX];
    skip_rule_write(rule, text);
    byte_buffer_append(list, text, strlen(text));
    byte_buffer_append(list, ",", 1);
}

static bool is_at(const struct skip_rule *rule, struct skip_place place)
{
    return rule->place.index == place.index && rule->place.number == place.number;
}

static bool has_place(struct argument list, struct skip_place place)
{
    for (struct skip_rule rule; skip_rule_take(&list, &rule);) {
        if (is_at(&rule, place)) {
            return true;
        }
    }
    return false;
}

enum message { MESSAGE_NONE, MESSAGE_DECISION, MESSAGE_END };

static enum message read_message(const struct command_call *call, struct skip_rule *rule)
{
    if (call->command->opcode != COMMAND_OPCODE_SKIP || call->count != 2 || call->arguments[1].size == 0) {
        return MESSAGE_NONE;
    }
    const size_t sign_size = call->arguments[1].bytes[0] == END_SIGN ? 1 : 0;
    struct argument text = {call->arguments[1].bytes + sign_size, call->arguments[1].size - sign_size};
    return !skip_rule_take(&text, rule) ? MESSAGE_NONE : sign_size > 0 ? MESSAGE_END : MESSAGE_DECISION;
}

/* ---- reading ahead ---- */

/* A decision is alone in its entry. */
void skips_note_entry(struct replica *replica, const uint8_t *payload, size_t size)
{
    struct entry_header header;
    struct argument_list arguments = {0};
    struct command_call call;
    struct skip_rule rule;
    if (entry_codec_read_header(payload, size, &header) && header.commands_count == 1 &&
        command_call_read(payload + ENTRY_HEADER_BYTES, size - ENTRY_HEADER_BYTES, &arguments, &call) > 0 &&
        read_message(&call, &rule) == MESSAGE_DECISION) {
        append_rule(&replica->skips->decided, &rule);
    }
    argument_list_deinit(&arguments);
}

static void note_read_entry(void *context, const struct log_entry *entry)
{
    struct replica *replica = context;
    replica->skips->read_index = entry->id.index;
    if (entry->type == RAFT_ENTRY_COMMANDS) {
        skips_note_entry(replica, entry->bytes, entry->size);
    }
}

/* The loop reads the disk itself here. The node serves nobody meanwhile, and few entries follow. */
static void read_ahead(struct replica *replica)
{
    struct skips *skips = replica->skips;
    struct storage_error error;
    const uint64_t last = min_u64(raft_get_commit(replica->raft), raft_get_durable(replica->raft));
    skips->read_index = max_u64(skips->read_index, map_get_meta(replica->map)->applied_index);
    if (skips->read_index < last) {
        const enum storage_status status =
            log_store_read(replica->options.log, skips->read_index + 1, last, READ_BYTES_PER_TURN,
                           note_read_entry, replica, &error);
        if (status != STORAGE_OK) {
            replica_stop_for_storage(replica, STORAGE_PART_LOG, status, error.text);
        }
    }
}

/* ---- waiting ---- */

static bool is_decided(const struct replica *replica, struct skip_place place,
                       const struct command_call *call)
{
    struct argument list = argument_of_buffer(&replica->skips->decided);
    for (struct skip_rule rule; skip_rule_take(&list, &rule);) {
        if (rule.place.index == place.index && skip_rule_covers(&rule, place, call)) {
            return true;
        }
    }
    return skip_rule_list_covers(rules_of_row(replica), place, call);
}

/* Only at the rule's own place, where a node has died. Anywhere else, a node without the setting might run
 * the command and answer its client, while the others skip it. */
static bool is_wanted(const struct replica *replica, struct skip_place place, const struct command_call *call,
                      struct skip_rule *wanted)
{
    for (struct argument list = argument_of_text(replica->options.skipped_commands);
         skip_rule_take(&list, wanted);) {
        if (is_at(wanted, place) && skip_rule_covers(wanted, place, call)) {
            return true;
        }
    }
    return false;
}

/* The first command of the entry that the setting names, and no decision covers. */
static bool find_undecided(struct replica *replica, const struct raft_entry *entry, struct skip_rule *wanted)
{
    struct entry_commands *commands = &replica->skips->commands;
    bool is_found = false;
    if (entry_commands_read(commands, entry->payload, rules_known(replica), replica->map) == NULL) {
        for (uint32_t i = 0; i < commands->count && !is_found; i++) {
            const struct command_call call = entry_commands_call(commands, i);
            const struct skip_place place = {entry->id.index, i};
            is_found = is_wanted(replica, place, &call, wanted) && !is_decided(replica, place, &call);
        }
    }
    replica->skips->entry_rules = commands->header.rules_version;
    entry_commands_clear(commands);
    return is_found;
}

/* A member that is connected, and has applied the entry. `*are_all_heard`: each has said how far it is. */
static uint64_t find_member_beyond(const struct replica *replica, uint64_t index, bool *are_all_heard)
{
    *are_all_heard = true;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->dialled && peer->vitals.said.applied_index >= index) {
            return peer->member.node_id;
        }
        *are_all_heard &= !peer->dialled || peer->vitals.said.known;
    }
    return RAFT_NODE_NONE;
}

/* Another leader has applied the entry, and made a decision about a later one. */
static bool is_overtaken(const struct replica *replica, uint64_t index)
{
    struct argument list = argument_of_buffer(&replica->skips->decided);
    for (struct skip_rule rule; skip_rule_take(&list, &rule);) {
        if (rule.place.index > index) {
            return true;
        }
    }
    return false;
}

/* The entry does not move log time: scripts that come behind it may have run already. */
static void propose(struct replica *replica, enum message message, const struct skip_rule *rule,
                    uint32_t rules)
{
    char text[1 + SKIP_RULE_BYTES_MAX] = {END_SIGN};
    skip_rule_write(rule, message == MESSAGE_END ? text + 1 : text);
    if (leader_commands_propose_alone(replica, COMMAND_OPCODE_SKIP, argument_of_text(text), rules,
                                      &replica->skips->proposed)) {
        raft_await_commit(replica->raft, replica->skips->proposed.index);
    }
}

/* A leader decides only when it has read all decisions that its log has. So no command gets two. */
static bool has_read_all(const struct replica *replica)
{
    struct raft_status status;
    raft_get_status(replica->raft, &status);
    const struct skips *skips = replica->skips;
    return status.leader_ready && skips->read_index >= status.commit &&
           (skips->proposed.term != status.term || skips->read_index >= skips->proposed.index);
}

/* 0: not all members know decisions. The entry that this node waits at is committed, so its rules count. */
static uint32_t rules_of_decision(const struct replica *replica)
{
    const uint32_t of_entry = replica->skips->entry_rules;
    const struct entry_rules wanted = {.needed = COMMAND_RULES_VERSION_OF_SKIPS};
    return of_entry >= wanted.needed ? of_entry : versions_of_entry(replica, &wanted);
}

/* Returns why this node still waits. */
static const char *maybe_propose(struct replica *replica, const struct skip_rule *wanted)
{
    bool are_all_heard;
    const uint64_t beyond = find_member_beyond(replica, wanted->place.index, &are_all_heard);
    if (beyond != RAFT_NODE_NONE || is_overtaken(replica, wanted->place.index)) {
        (void)replica_transfer_leadership(replica, beyond);
        return "another member has applied this entry. Unless it has skipped the command, the cluster keeps "
               "it: remove skip-command here";
    }
    if (!replica_can_propose(replica)) {
        return "it takes a leader that has the same skip-command";
    }
    const uint32_t rules = rules_of_decision(replica);
    if (rules == 0) {
        return "the upgrade is not finalized, so all members must be connected and run kvd 0.6.0 or later";
    }
    if (are_all_heard && has_read_all(replica)) {
        propose(replica, MESSAGE_DECISION, wanted, rules);
    }
    return "the decision is on its way";
}

/* A rule is in the row only when its decision is committed. So its end always stands behind the decision. */
static void maybe_propose_end(struct replica *replica)
{
    struct argument list = rules_of_row(replica);
    if (list.size == 0 || !replica_can_propose(replica)) {
        return;
    }
    const struct map_meta *meta = map_get_meta(replica->map);
    const struct raft_entry_id proposed = replica->skips->proposed;
    if (meta->applied_term != raft_get_term(replica->raft) ||
        (proposed.term == meta->applied_term && proposed.index > meta->applied_index)) {
        return;
    }
    const char *setting = replica->options.skipped_commands;
    for (struct skip_rule rule; skip_rule_take(&list, &rule);) {
        if (setting == NULL || !has_place(argument_of_text(setting), rule.place)) {
            propose(replica, MESSAGE_END, &rule,
                    (uint32_t)max_u64(meta->rules_version, COMMAND_RULES_VERSION_OF_SKIPS));
            return;
        }
    }
}

bool skips_wait(struct replica *replica)
{
    struct skips *skips = replica->skips;
    const struct raft_entry *entry;
    struct skip_rule wanted;
    maybe_propose_end(replica);
    if (replica->options.skipped_commands == NULL ||
        raft_peek_committed(replica->raft, &entry) != RAFT_NEXT_ENTRY || entry->type != RAFT_ENTRY_COMMANDS ||
        !find_undecided(replica, entry, &wanted)) {
        return false;
    }
    read_ahead(replica);
    if (replica->stopping || !find_undecided(replica, entry, &wanted)) {
        return replica->stopping;
    }
    const char *reason = maybe_propose(replica, &wanted);
    if (skips->told_ms == 0) {
        skips->told_ms = replica->now_ms;
    } else if (replica->now_ms - skips->told_ms >= TELL_INTERVAL_MS) {
        skips->told_ms = replica->now_ms;
        replica_log(replica, REPLICA_LOG_WARNING, "waiting-to-skip", "entry=%" PRIu64 " reason=\"%s\"",
                    wanted.place.index, reason);
    }
    return true;
}

/* ---- applying ---- */

static void replace_row(struct replica *replica, struct byte_buffer *rules)
{
    map_replace_row(replica->map, MAP_ROW_SKIPS, byte_buffer_front(rules), byte_buffer_size(rules));
    byte_buffer_deinit(rules);
}

/* Rules of decisions that were read ahead begin to count at the entry that they name. */
static void begin_rules(struct replica *replica, const struct entry_commands *commands, uint64_t index)
{
    struct skips *skips = replica->skips;
    struct argument left = argument_of_buffer(&skips->decided);
    struct skip_rule rule;
    while (left.size > 0 && skip_rule_take(&left, &rule) && rule.place.index <= index) {
        if (rule.place.index == index) {
            struct byte_buffer rules = {0};
            byte_buffer_append(&rules, rules_of_row(replica).bytes, rules_of_row(replica).size);
            append_rule(&rules, &rule);
            if (rule.place.number < commands->count &&
                transaction_is(commands->list[rule.place.number].command)) {
                append_rule(&rules, &(struct skip_rule){rule.place, SKIP_RULE_ROUND});
            }
            replace_row(replica, &rules);
        }
        byte_buffer_consume(&skips->decided, byte_buffer_size(&skips->decided) - left.size);
        left = argument_of_buffer(&skips->decided);
    }
}

static enum message find_message(const struct entry_commands *commands, struct skip_rule *rule)
{
    if (commands->count != 1) {
        return MESSAGE_NONE;
    }
    const struct command_call call = entry_commands_call(commands, 0);
    return read_message(&call, rule);
}

static void end_rule(struct replica *replica, struct skip_place place)
{
    struct byte_buffer others = {0};
    struct argument list = rules_of_row(replica);
    for (struct skip_rule rule; skip_rule_take(&list, &rule);) {
        if (!is_at(&rule, place)) {
            append_rule(&others, &rule);
        }
    }
    replace_row(replica, &others);
    replica->persist->unwanted_index = max_u64(replica->persist->unwanted_index, place.index);
    replica_log(replica, REPLICA_LOG_WARNING, "skipping-ended",
                "entry=%" PRIu64 " number=%" PRIu32 " reason=\"the leader's skip-command does not name it\"",
                place.index, place.number);
}

bool skips_check_entry(struct replica *replica, const struct entry_commands *commands)
{
    struct skip_rule decided;
    char text[SKIP_RULE_BYTES_MAX], reason[320];
    if (find_message(commands, &decided) != MESSAGE_DECISION ||
        has_place(rules_of_row(replica), decided.place)) {
        return true;
    }
    skip_rule_write(&decided, text);
    (void)snprintf(
        reason, sizeof reason,
        "the cluster has skipped a command that this node has run: start it with --skip-command %s. "
        "If it exits again, replace it, and give the new node that setting",
        text);
    replica_stop(replica, REPLICA_EXIT_CORRUPT, reason);
    return false;
}

void skips_begin_entry(struct replica *replica, const struct entry_commands *commands, uint64_t index)
{
    struct skip_rule rule;
    const enum message message = find_message(commands, &rule);
    if (message == MESSAGE_DECISION) {
        checkpoint_ask(replica, index); /* then a start without the setting does not meet the command again */
    } else if (message == MESSAGE_END) {
        end_rule(replica, rule.place);
    }
    begin_rules(replica, commands, index);
    replica->skips->told_ms = 0;
    replica->skips->are_in_force = rules_of_row(replica).size > 0;
}

bool skips_cover(struct replica *replica, struct skip_place place, const struct command_call *call)
{
    if (!skip_rule_list_covers(rules_of_row(replica), place, call)) {
        return false;
    }
    replica_log(replica, REPLICA_LOG_WARNING, "command-skipped",
                "entry=%" PRIu64 " number=%" PRIu32 " command=\"%s\"", place.index, place.number,
                call->command->name);
    return true;
}

bool skips_may_cover(const struct replica *replica)
{
    return replica->options.skipped_commands != NULL || replica->skips->are_in_force ||
           byte_buffer_size(&replica->skips->decided) > 0;
}

bool skips_will_cover(const struct replica *replica, const struct command_call *call)
{
    const struct skip_place next = {raft_last_index(replica->raft) + 1, UINT32_MAX};
    return skip_rule_list_covers(rules_of_row(replica), next, call);
}

void skips_deinit(struct replica *replica)
{
    struct skips *skips = replica->skips;
    byte_buffer_deinit(&skips->decided);
    entry_commands_deinit(&skips->commands);
}
