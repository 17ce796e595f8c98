/* group_claims.c: pending entries change their owner: XCLAIM, XAUTOCLAIM and XNACK. */
#include "item_limits.h"
#include "stream_replies.h"
#include "stream_rows.h"
#include "stream_words.h"

enum { KEY_AT = 1, GROUP_AT = 2, CONSUMER_AT = 3, IDLE_AT = 4, IDS_AT = 5 };

struct claim {
    struct stream_group group;
    struct stream_consumer consumer;
    uint64_t idle_ms_min, delivered_ms;
    int64_t deliveries_count; /* negative: they are counted */
    bool is_forced, wants_only_ids;
    bool keeps_references; /* to entries that are deleted: an import brings such */
    uint64_t count;        /* of those that it has got */
    bool has_changed;
};

static bool begin_with_group(struct open_stream *open, struct command_context *context,
                             struct stream_group *group)
{
    return open_stream_begin(open, context, &context->arguments[KEY_AT]) &&
           open_stream_find_group(open, context->arguments[GROUP_AT], NO_KEY_OR_GROUP, group) &&
           open_stream_has_room(open);
}

static void begin_claim(struct open_stream *open, struct claim *claim)
{
    claim->has_changed |= open_stream_see_consumer(open, &claim->group, open->context->arguments[CONSUMER_AT],
                                                   &claim->consumer);
}

static bool is_idle(const struct open_stream *open, const struct claim *claim,
                    const struct stream_pending *pending)
{
    return stream_pending_idle_ms(pending, open->context->log_time_ms) >= claim->idle_ms_min;
}

static void take_over(struct open_stream *open, struct claim *claim, struct stream_pending pending,
                      const struct stream_entry *entry)
{
    if (claim->wants_only_ids) {
        stream_reply_id(open->context->reply, entry->id);
    } else {
        stream_reply_entry(open->context->reply, entry, 0);
    }
    pending.owner = claim->consumer.number;
    pending.delivered_ms = claim->delivered_ms;
    pending.deliveries_count = claim->deliveries_count >= 0
                                   ? (uint64_t)claim->deliveries_count
                                   : pending.deliveries_count + !claim->wants_only_ids;
    stream_put_pending(&open->it, &claim->group, &pending);
    claim->consumer.active_ms = open->context->log_time_ms;
    claim->count++;
    claim->has_changed = true;
}

static void end_claim(struct open_stream *open, struct claim *claim)
{
    stream_put_consumer(&open->it, &claim->group, &claim->consumer);
    open_stream_save(open, claim->has_changed ? STREAM_PENDING_CHANGED : STREAM_TOUCHED, NULL);
}

/* ---- XCLAIM ---- */

/* A time before 1970 or in the future is now. */
static void take_time(struct command_context *context, uint32_t at, bool is_idle_time, struct claim *claim)
{
    const uint64_t now_ms = context->log_time_ms;
    int64_t ms = 0;
    (void)stream_take_integer(context, at,
                              is_idle_time ? "ERR Invalid IDLE option argument for XCLAIM"
                                           : "ERR Invalid TIME option argument for XCLAIM",
                              &ms);
    const uint64_t given_ms =
        is_idle_time ? now_ms - (uint64_t)ms : stream_log_time_ms(context, (uint64_t)ms);
    claim->delivered_ms = min_u64(given_ms, now_ms);
}

static bool take_claim_options(struct command_context *context, uint32_t at, struct claim *claim,
                               struct stream_id *last_id)
{
    for (; at < context->arguments_count && context->refusal == NULL; at++) {
        const bool is_idle_time = stream_option_is(context, at, "idle", 1);
        if (is_idle_time || stream_option_is(context, at, "time", 1)) {
            take_time(context, ++at, is_idle_time, claim);
        } else if (stream_option_is(context, at, "retrycount", 1)) {
            (void)stream_take_integer(context, ++at, "ERR Invalid RETRYCOUNT option argument for XCLAIM",
                                      &claim->deliveries_count);
        } else if (stream_option_is(context, at, "lastid", 1)) {
            (void)stream_take_id(context, ++at, last_id);
        } else if (stream_option_is(context, at, "force", 0)) {
            claim->is_forced = true;
        } else if (stream_option_is(context, at, "justid", 0)) {
            claim->wants_only_ids = true;
        } else if (stream_option_is(context, at, "keepref", 0) && claim->wants_only_ids &&
                   command_knows_newer_forms(context->map)) {
            claim->keeps_references = true;
        } else {
            reply_error_format(context->reply, "ERR Unrecognized XCLAIM option '%.*s'",
                               SHOWN(context->arguments[at]));
            return false;
        }
    }
    return context->refusal == NULL;
}

static bool may_reply_all(struct open_stream *open, struct stream_ids ids)
{
    struct stream_entry entry;
    for (uint32_t i = 0; i < ids.count && items_may_go_on(open->context); i++) {
        if (stream_find_entry(&open->it, stream_ids_get(ids, i), &entry)) {
            (void)items_may_read(open->context, stream_entry_reply_bytes(&entry));
        }
        open_key_maybe_pause(&open->key);
    }
    return open->context->refusal == NULL;
}

static void claim_named(struct open_stream *open, struct claim *claim, struct stream_id id)
{
    struct stream_pending pending;
    struct stream_entry entry;
    const bool is_pending = stream_find_pending(&open->it, &claim->group, id, &pending);
    const bool is_kept = claim->keeps_references && !stream_id_is(id, STREAM_ID_MIN) &&
                         !stream_id_is_below(open->it.head.last_id, id);
    if (!stream_find_entry(&open->it, id, &entry) && !is_kept) {
        claim->has_changed |= stream_remove_pending(&open->it, &claim->group, id);
    } else if (is_pending ? is_idle(open, claim, &pending) : claim->is_forced) {
        entry.id = id;
        pending.deliveries_count += !is_pending;
        take_over(open, claim, pending, &entry);
    }
}

void command_xclaim(struct command_context *context)
{
    struct claim claim = {.delivered_ms = context->log_time_ms, .deliveries_count = -1};
    struct stream_ids ids = {&context->arguments[IDS_AT], 0};
    struct stream_id last_id = STREAM_ID_MIN;
    while (IDS_AT + ids.count < context->arguments_count &&
           stream_id_read(ids.words[ids.count], 0, &(struct stream_id){0})) {
        ids.count++;
    }
    OPEN_STREAM(open);
    if (!begin_with_group(&open, context, &claim.group) ||
        !stream_take_amount(context, IDLE_AT, "ERR Invalid min-idle-time argument for XCLAIM",
                            &claim.idle_ms_min) ||
        !take_claim_options(context, IDS_AT + ids.count, &claim, &last_id) ||
        !(claim.wants_only_ids || may_reply_all(&open, ids))) {
        return;
    }
    if (stream_id_is_below(claim.group.last_id, last_id)) {
        claim.group.last_id = last_id;
        claim.has_changed = true;
        stream_put_group(&open.it, &claim.group);
    }
    begin_claim(&open, &claim);
    const size_t begin = reply_mark(context->reply);
    for (uint32_t i = 0; i < ids.count; i++) {
        claim_named(&open, &claim, stream_ids_get(ids, i));
        open_key_maybe_pause(&open.key);
    }
    reply_insert(context->reply, begin, reply_array, claim.count);
    end_claim(&open, &claim);
}

/* ---- XAUTOCLAIM ---- */

static bool take_autoclaim_options(struct command_context *context, struct claim *claim, uint64_t *count)
{
    static const char NO_COUNT[] = "ERR COUNT must be > 0";
    for (uint32_t at = IDS_AT + 1; at < context->arguments_count; at++) {
        if (stream_option_is(context, at, "justid", 0)) {
            claim->wants_only_ids = true;
        } else if (!stream_option_is(context, at, "count", 1)) {
            return stream_refuse(context, ERROR_SYNTAX);
        } else if (!stream_take_within(context, ++at, 1, INT64_MAX / 16, NO_COUNT,
                                       count)) { /* Redis' bounds */
            return stream_refuse(context, NO_COUNT);
        }
    }
    return true;
}

/* Replies with what it claims. `deleted` gets an array of the IDs without an entry. Returns the cursor. */
static struct stream_id claim_from(struct open_stream *open, struct claim *claim, struct stream_id from,
                                   struct stream_budget budget, struct reply *deleted)
{
    enum { LOOKS_PER_ENTRY = 10 };
    struct stream *stream = &open->it;
    struct stream_pending pending;
    struct stream_entry entry;
    size_t deleted_count = 0;
    bool has_next = stream_next_pending(stream, &claim->group, STREAM_ANY_OWNER, from, &pending);
    for (uint64_t left = budget.entries * LOOKS_PER_ENTRY;
         has_next && left > 0 && stream_budget_is_left(&budget); left--) {
        if (!stream_find_entry(stream, pending.id, &entry)) {
            stream_budget_spend(&budget, &entry);
            claim->has_changed |= stream_remove_pending(stream, &claim->group, pending.id);
            stream_reply_id(deleted, pending.id);
            deleted_count++;
        } else if (is_idle(open, claim, &pending)) {
            stream_budget_spend(&budget, claim->wants_only_ids ? &(struct stream_entry){0} : &entry);
            take_over(open, claim, pending, &entry);
        }
        open_key_maybe_pause(&open->key);
        has_next = stream_id_increase(&pending.id) &&
                   stream_next_pending(stream, &claim->group, STREAM_ANY_OWNER, pending.id, &pending);
    }
    reply_insert(deleted, 0, reply_array, deleted_count);
    return has_next ? pending.id : STREAM_ID_MIN;
}

void command_xautoclaim(struct command_context *context)
{
    struct claim claim = {.delivered_ms = context->log_time_ms, .deliveries_count = -1};
    struct reply *reply = context->reply;
    struct stream_id cursor;
    uint64_t count = 100;
    if (!stream_take_amount(context, IDLE_AT, "ERR Invalid min-idle-time argument for XAUTOCLAIM",
                            &claim.idle_ms_min) ||
        !stream_take_start(context, IDS_AT, &cursor) || !take_autoclaim_options(context, &claim, &count)) {
        return;
    }
    OPEN_STREAM(open);
    if (!begin_with_group(&open, context, &claim.group)) {
        return;
    }
    struct byte_buffer deleted = {0};
    const struct stream_budget budget = {min_u64(count, STREAM_BUDGET.entries), STREAM_BUDGET.bytes};
    begin_claim(&open, &claim);
    const size_t begin = reply_mark(reply);
    cursor = claim_from(&open, &claim, cursor, budget, &(struct reply){&deleted, 3});
    reply_translate(reply, byte_buffer_front(&deleted), byte_buffer_size(&deleted));
    byte_buffer_deinit(&deleted);
    const size_t head = reply_mark(reply);
    reply_array(reply, 3);
    stream_reply_id(reply, cursor);
    reply_array(reply, claim.count);
    reply_move_back(reply, head, begin);
    end_claim(&open, &claim);
}

/* ---- XNACK ---- */

struct release {
    struct stream_ids ids;
    bool is_silent, is_forced;
    uint64_t deliveries_count; /* UINT64_MAX: they are not set */
};

static bool take_release(struct command_context *context, struct release *release)
{
    enum { MODE_AT = 3 };
    static const char NO_COUNT[] = "ERR numids must be a positive integer";
    const bool is_fatal = stream_option_is(context, MODE_AT, "fatal", 0);
    uint64_t count;
    *release = (struct release){.is_silent = stream_option_is(context, MODE_AT, "silent", 0),
                                .deliveries_count = is_fatal ? INT64_MAX : UINT64_MAX};
    if (!is_fatal && !release->is_silent && !stream_option_is(context, MODE_AT, "fail", 0)) {
        return stream_refuse(context, "ERR mode must be SILENT, FAIL, or FATAL");
    }
    for (uint32_t at = MODE_AT + 1; at < context->arguments_count && context->refusal == NULL; at++) {
        if (stream_option_is(context, at, "force", 0)) {
            release->is_forced = true;
        } else if (stream_option_is(context, at, "retrycount", 1)) {
            (void)stream_take_within(context, ++at, 0, INT64_MAX,
                                     "ERR Invalid RETRYCOUNT value, must be >= 0",
                                     &release->deliveries_count);
        } else if (!stream_option_is(context, at, "ids", 1)) {
            reply_error_format(context->reply, "ERR Unrecognized XNACK option '%.*s'",
                               SHOWN(context->arguments[at]));
            return false;
        } else if (!stream_take_amount(context, ++at, NO_COUNT, &count) || count == 0) {
            context->refusal = NO_COUNT;
        } else if (count >= context->arguments_count - at) {
            context->refusal = "ERR number of IDs doesn't match numids";
        } else {
            release->ids = (struct stream_ids){&context->arguments[at + 1], (uint32_t)count};
            at += release->ids.count;
        }
    }
    return context->refusal == NULL &&
           (release->ids.count > 0 || stream_refuse(context, "ERR syntax error, expected IDS keyword")) &&
           stream_check_ids(context, release->ids);
}

void command_xnack(struct command_context *context)
{
    struct stream_group group;
    struct stream_pending pending;
    struct release release;
    int64_t count = 0;
    OPEN_STREAM(open);
    if (!begin_with_group(&open, context, &group) || !take_release(context, &release)) {
        return;
    }
    for (uint32_t i = 0; i < release.ids.count; i++) {
        if (stream_find_pending(&open.it, &group, stream_ids_get(release.ids, i), &pending) ||
            (release.is_forced && stream_find_entry(&open.it, pending.id, &(struct stream_entry){0}))) {
            pending.owner = STREAM_RELEASED;
            pending.deliveries_count -= release.is_silent && pending.deliveries_count > 0;
            if (release.deliveries_count != UINT64_MAX) {
                pending.deliveries_count = release.deliveries_count;
            }
            stream_put_pending(&open.it, &group, &pending);
            count++;
        }
        open_key_maybe_pause(&open.key);
    }
    if (count > 0) {
        open_stream_save(&open, STREAM_GROUPS_CHANGED, NULL);
    }
    reply_integer(context->reply, count);
}
