/* stream_model.c: see stream_model.h. */
#include "stream_model.h"

#include "data_call.h"
#include "sim.h"
#include "stream_model_call.h"

#include "allocate.h"
#include "minimum.h"

#include <assert.h>

enum { TOKEN_MS = 100000, NODE_ENTRIES = 100, LOOKS_PER_CLAIM = 10 };

uint64_t stream_model_id(const char *text)
{
    char *end;
    const uint64_t ms = strtoull(text, &end, 10);
    return ms << MODEL_SEQUENCE_BITS | (*end == '-' ? strtoull(end + 1, NULL, 10) : 0);
}

/* ---- keys ---- */

void stream_model_remove(struct model_stream *stream)
{
    free(stream->entries);
    *stream = (struct model_stream){0};
}

/* One that has expired keeps its expiry, for the purge. */
static struct model_stream *look(struct stream_model *model, uint32_t key)
{
    struct model_stream *stream = &model->streams[key];
    const uint64_t expiry_ms = stream->expiry_ms;
    if (expiry_ms != 0 && expiry_ms <= model->log_time_ms) {
        stream_model_remove(stream);
        stream->expiry_ms = expiry_ms;
    }
    return stream;
}

static void note_change(const struct call *call, uint32_t key)
{
    if (call->model->on_change != NULL) {
        call->model->on_change(call->model->owner, key);
    }
}

static void store(const struct call *call)
{
    call->stream->expiry_ms = call->stream->exists ? call->stream->expiry_ms : 0;
    call->stream->exists = true;
    note_change(call, call->key);
}

static void say_changed(const struct call *call, uint64_t count)
{
    say(call, "%" PRIu64, count);
    if (count > 0) {
        note_change(call, call->key);
    }
}

static void run_del(struct call *call)
{
    say_changed(call, call->stream->exists);
    if (call->stream->exists) {
        stream_model_remove(call->stream);
    }
}

static void run_pexpire(struct call *call)
{
    say_changed(call, call->stream->exists);
    if (call->stream->exists) {
        call->stream->expiry_ms = call->model->log_time_ms + number_at(call, 2);
    }
}

static void run_rename(struct call *call)
{
    struct model_stream *to = look(call->model, number_at(call, 2));
    say(call, call->stream->exists ? "OK" : "ERR");
    if (call->stream->exists) {
        stream_model_remove(to);
        *to = *call->stream;
        *call->stream = (struct model_stream){0};
        note_change(call, call->key);
        note_change(call, number_at(call, 2));
    }
}

/* ---- entries ---- */

static uint64_t trim(const struct call *call)
{
    const uint64_t length = count_from(call->stream, 0), added = call->stream->count;
    const uint32_t minid = find(call, "minid");
    const bool is_rough = find(call, "~") != 0;
    const uint64_t kept = minid != 0 ? count_from(call->stream, stream_model_id(call->words[minid + 1]))
                                     : option(call, is_rough ? "~" : "maxlen");
    uint64_t due = length - min_u64(length, kept), count = 0;
    if (is_rough && due < length) {
        due -= added <= NODE_ENTRIES ? due : min_u64(due, (added - kept) % max_u64(kept / 4, 1));
    }
    FOR_EACH_ENTRY (call->stream) {
        if (count < due && !entry->is_deleted) {
            entry->is_deleted = true;
            count++;
        }
    }
    return count;
}

static void run_xadd(struct call *call)
{
    struct model_stream *stream = call->stream;
    const uint64_t now_ms = call->model->log_time_ms, value = option(call, "v");
    FOR_EACH_ENTRY (stream) {
        if (entry->value == value && entry->token_end_ms > now_ms) {
            say(call, MODEL_ID, MODEL_ID_PARTS(entry->id));
            return;
        }
    }
    stream->last_id = max_u64(stream->last_id + 1, (now_ms + (uint64_t)call->model->clock_offset_ms)
                                                       << MODEL_SEQUENCE_BITS);
    stream->entries = data_resize(stream->entries, stream->count + 1, sizeof *stream->entries);
    stream->entries[stream->count++] =
        (struct model_entry){.id = stream->last_id,
                             .value = value,
                             .token_end_ms = find(call, "idmp") != 0 ? now_ms + TOKEN_MS : 0};
    (void)trim(call);
    store(call);
    say(call, MODEL_ID, MODEL_ID_PARTS(stream->last_id));
}

static void run_xtrim(struct call *call)
{
    say_changed(call, trim(call));
}

static void run_xdel(struct call *call)
{
    struct model_entry *entry = find_entry(call->stream, stream_model_id(call->words[2]));
    say_changed(call, entry != NULL && !entry->is_deleted);
    if (entry != NULL) {
        entry->is_deleted = true;
    }
}

static void run_xlen(struct call *call)
{
    say(call, "%" PRIu64, count_from(call->stream, 0));
}

static void run_xrange(struct call *call)
{
    FOR_EACH_ENTRY (call->stream) {
        if (!entry->is_deleted) {
            say_entry(call, entry);
        }
    }
}

/* ---- groups ---- */

static uint64_t count_owned(const struct model_stream *stream, uint32_t group, uint64_t owner)
{
    uint64_t count = 0;
    FOR_EACH_ENTRY (stream) {
        count += entry->pending[group].owner == owner;
    }
    return count;
}

static uint64_t lag_of(const struct model_stream *stream, uint32_t group)
{
    return count_from(stream, stream->groups[group].last_id + 1) + count_owned(stream, group, RETURNED);
}

static void forget_owned(const struct call *call, uint64_t first, uint64_t last)
{
    FOR_EACH_ENTRY (call->stream) {
        struct model_pending *pending = &entry->pending[call->group];
        *pending = pending->owner >= first && pending->owner <= last ? (struct model_pending){0} : *pending;
    }
}

static void run_xgroup(struct call *call)
{
    struct model_group *group = &call->stream->groups[call->group];
    const bool creates = find(call, "create") != 0;
    if (!creates && !call->stream->exists) {
        say(call, "ERR");
    } else if (find(call, "destroy") != 0) {
        say_changed(call, group->exists);
        forget_owned(call, RETURNED, UINT64_MAX);
        *group = (struct model_group){0};
    } else if (creates == (group->exists != 0)) {
        say(call, creates ? "BUSYGROUP" : "NOGROUP");
    } else if (find(call, "delconsumer") != 0) {
        const uint64_t owner = FIRST_CONSUMER + number_at(call, 4);
        say(call, "%" PRIu64, count_owned(call->stream, call->group, owner));
        forget_owned(call, owner, owner);
        group->consumers &= ~(UINT64_C(1) << number_at(call, 4));
    } else {
        group->exists = true;
        group->last_id = find(call, "$") != 0 ? call->stream->last_id : stream_model_id(call->words[4]);
        forget_owned(call, RETURNED, RETURNED);
        store(call);
        say(call, "OK");
    }
}

static void run_xinfo(struct call *call)
{
    const struct model_stream *stream = call->stream;
    if (!stream->exists) {
        say(call, "ERR");
    }
    for (uint32_t i = 0; i < MODEL_GROUPS; i++) {
        const struct model_group *group = &stream->groups[i];
        if (group->exists) {
            say(call, "name g%u consumers %d pending %" PRIu64, i, __builtin_popcountll(group->consumers),
                stream->count - count_owned(stream, i, NOT_PENDING));
            say(call, "last-delivered-id " MODEL_ID " entries-read ? lag %" PRIu64,
                MODEL_ID_PARTS(group->last_id), lag_of(stream, i));
        }
    }
}

static void run_xpending(struct call *call)
{
    FOR_EACH_ENTRY (call->stream) {
        const struct model_pending *pending = &entry->pending[call->group];
        if (pending->owner == RETURNED) {
            say(call, MODEL_ID "  ? 0", MODEL_ID_PARTS(entry->id));
        } else if (pending->owner != NOT_PENDING) {
            say(call, MODEL_ID " c%" PRIu64 " ? %" PRIu64, MODEL_ID_PARTS(entry->id),
                pending->owner - FIRST_CONSUMER, pending->deliveries_count);
        }
    }
}

static void run_xack(struct call *call)
{
    struct model_entry *entry = find_entry(call->stream, stream_model_id(call->words[3]));
    say(call, "%d", entry != NULL && entry->pending[call->group].owner != NOT_PENDING);
    if (entry != NULL) {
        entry->pending[call->group] = (struct model_pending){0};
    }
}

/* ---- claims ---- */

static bool is_idle(const struct stream_model *model, const struct model_pending *pending, uint64_t idle_ms)
{
    return pending->owner == RETURNED ||
           (pending->owner != NOT_PENDING && pending->since_ms + idle_ms <= model->log_time_ms);
}

static void see_consumer(const struct call *call, uint32_t consumer)
{
    call->stream->groups[call->group].consumers |= UINT64_C(1) << consumer;
}

static void assign(const struct call *call, struct model_entry *entry, uint32_t consumer)
{
    struct model_pending *pending = &entry->pending[call->group];
    *pending = (struct model_pending){FIRST_CONSUMER + consumer, pending->deliveries_count + 1,
                                      call->model->log_time_ms};
}

static void maybe_claim(const struct call *call, struct model_entry *entry)
{
    if (!entry->is_deleted && is_idle(call->model, &entry->pending[call->group], number_at(call, 4))) {
        assign(call, entry, number_at(call, 3));
        say_entry(call, entry);
    }
}

static void run_xclaim(struct call *call)
{
    struct model_entry *entry = find_entry(call->stream, stream_model_id(call->words[5]));
    see_consumer(call, number_at(call, 3));
    if (entry != NULL && entry->is_deleted) {
        entry->pending[call->group] = (struct model_pending){0};
    } else if (entry != NULL) {
        maybe_claim(call, entry);
    }
}

static void run_xautoclaim(struct call *call)
{
    uint64_t left = option(call, "count"), looks = left * LOOKS_PER_CLAIM, cursor = 0;
    struct model_stream passed = {.entries = call->stream->entries};
    see_consumer(call, number_at(call, 3));
    FOR_EACH_ENTRY (call->stream) {
        const struct model_pending *pending = &entry->pending[call->group];
        if (pending->owner != NOT_PENDING) {
            if (left == 0 || looks == 0) {
                cursor = entry->id;
                break;
            }
            looks--;
            left -= entry->is_deleted || is_idle(call->model, pending, number_at(call, 4));
        }
        passed.count++;
    }
    say(call, MODEL_ID, MODEL_ID_PARTS(cursor));
    FOR_EACH_ENTRY (&passed) {
        maybe_claim(call, entry);
    }
    FOR_EACH_ENTRY (&passed) {
        if (entry->is_deleted && entry->pending[call->group].owner != NOT_PENDING) {
            say(call, MODEL_ID, MODEL_ID_PARTS(entry->id));
            entry->pending[call->group] = (struct model_pending){0};
        }
    }
}

/* ---- XREAD and XREADGROUP ---- */

static struct model_read read_of(const struct call *call)
{
    const uint32_t first = find(call, "streams") + 1;
    struct model_read read = {.keys_count = (call->count - first) / 2,
                              .group = number_at(call, 2),
                              .consumer = number_at(call, 3),
                              .count = option(call, "count"),
                              .idle_ms = option(call, "claim"),
                              .has_group = find(call, "group") != 0,
                              .wants_new = find(call, ">") != 0,
                              .needs_no_ack = find(call, "noack") != 0,
                              .claims = find(call, "claim") != 0};
    for (uint32_t i = 0; i < read.keys_count; i++) {
        read.keys[i] = number_at(call, first + i);
        read.ids[i] = stream_model_id(call->words[first + read.keys_count + i]);
    }
    return read;
}

struct model_read stream_model_parse_read(const char *command)
{
    struct call call = {0};
    (void)split(&call, command);
    return read_of(&call);
}

static struct model_entry *longest_idle(const struct stream_model *model, const struct model_stream *stream,
                                        const struct model_read *read)
{
    struct model_entry *best = NULL;
    FOR_EACH_ENTRY (stream) {
        const struct model_pending *pending = &entry->pending[read->group];
        if (read->claims && is_idle(model, pending, read->idle_ms) &&
            (best == NULL || pending->since_ms < best->pending[read->group].since_ms)) {
            best = entry;
        }
    }
    return best;
}

bool stream_model_is_due(struct stream_model *model, const struct model_read *read, uint32_t key)
{
    const struct model_stream *stream = look(model, key);
    return !stream->groups[read->group].exists || lag_of(stream, read->group) > 0 ||
           longest_idle(model, stream, read) != NULL;
}

/* The key comes before its first entry. */
static void say_next(const struct call *call, const struct model_entry *entry, uint64_t *count)
{
    if ((*count)++ == 0) {
        say(call, "qs%u", call->key);
    }
    say_entry(call, entry);
}

static void deliver(const struct call *call, const struct model_read *read, struct model_entry *entry,
                    bool is_new, uint64_t *count)
{
    struct stream_model *model = call->model;
    struct model_pending *pending = &entry->pending[read->group];
    if (pending->owner == RETURNED || (is_new && !read->needs_no_ack)) {
        *pending = (struct model_pending){0};
    }
    if (entry->is_deleted) {
        pending->since_ms = is_new ? 0 : INT64_MAX; /* CLAIM passes it only once */
        return;
    }
    say_next(call, entry, count);
    if (read->claims) {
        say(call, "%" PRIu64 " %" PRIu64, is_new ? 0 : model->log_time_ms - pending->since_ms,
            is_new ? 0 : pending->deliveries_count);
    }
    if (!is_new || !read->needs_no_ack) {
        assign(call, entry, read->consumer);
    }
    if (is_new) {
        model->deliveries = sim_grow(model->deliveries, model->deliveries_count, &model->deliveries_capacity,
                                     sizeof *model->deliveries);
        model->deliveries[model->deliveries_count++] = (struct model_delivery){entry->id, call->key};
    }
}

static void read_new(const struct call *call, const struct model_read *read)
{
    struct model_group *group = &call->stream->groups[read->group];
    struct model_entry *idle;
    uint64_t count = 0;
    while (count < read->count && (idle = longest_idle(call->model, call->stream, read)) != NULL) {
        deliver(call, read, idle, idle->pending[read->group].owner == RETURNED, &count);
    }
    FOR_EACH_ENTRY (call->stream) {
        if (count < read->count && (entry->pending[read->group].owner == RETURNED ||
                                    (entry->id > group->last_id && !entry->is_deleted))) {
            group->last_id = max_u64(group->last_id, entry->id);
            deliver(call, read, entry, true, &count);
        }
    }
}

static void read_history(const struct call *call, const struct model_read *read)
{
    uint64_t count = 0;
    say(call, "qs%u", call->key);
    FOR_EACH_ENTRY (call->stream) {
        if (entry->pending[read->group].owner == FIRST_CONSUMER + read->consumer && count++ < read->count) {
            say_entry(call, entry);
            if (!entry->is_deleted) {
                assign(call, entry, read->consumer);
            }
        }
    }
}

static void run_read(struct call *call)
{
    const struct model_read read = read_of(call);
    const size_t size = byte_buffer_size(&call->model->answer);
    for (uint32_t i = 0; i < read.keys_count && read.has_group; i++) {
        if (!look(call->model, read.keys[i])->groups[read.group].exists) {
            say(call, "NOGROUP");
            return;
        }
    }
    for (uint32_t i = 0; i < read.keys_count; i++) {
        uint64_t count = 0;
        call->key = read.keys[i];
        call->stream = look(call->model, call->key);
        if (read.has_group) {
            see_consumer(call, read.consumer);
            (read.wants_new ? read_new : read_history)(call, &read);
            continue;
        }
        FOR_EACH_ENTRY (call->stream) {
            if (count < read.count && entry->id > read.ids[i] && !entry->is_deleted) {
                say_next(call, entry, &count);
            }
        }
    }
    if (size == byte_buffer_size(&call->model->answer)) {
        say(call, "nil");
    }
}

bool stream_model_return(struct stream_model *model, const struct model_read *read,
                         struct model_delivery delivery)
{
    const struct model_stream *stream = look(model, delivery.key);
    struct model_entry *entry = find_entry(stream, delivery.id);
    if (entry == NULL || stream->groups[read->group].last_id < delivery.id) {
        return false;
    }
    struct model_pending *pending = &entry->pending[read->group];
    if (read->needs_no_ack
            ? pending->owner != NOT_PENDING || entry->is_deleted
            : pending->owner != FIRST_CONSUMER + read->consumer || pending->deliveries_count != 1) {
        return false;
    }
    *pending = (struct model_pending){.owner = RETURNED, .since_ms = ++model->returns_count};
    model->on_change(model->owner, delivery.key);
    return true;
}

/* ---- all commands ---- */

static void run_one(struct call *call)
{
    static const struct row {
        const char *name;
        void (*run)(struct call *call);
        uint32_t key_at; /* the group follows */
        bool needs_group;
    } rows[] = {
        {"xread", run_read, 1, false},
        {"xreadgroup", run_read, 1, false},
        {"xadd", run_xadd, 1, false},
        {"xack", run_xack, 1, false},
        {"xtrim", run_xtrim, 1, false},
        {"xdel", run_xdel, 1, false},
        {"xlen", run_xlen, 1, false},
        {"xrange", run_xrange, 1, false},
        {"xgroup", run_xgroup, 2, false},
        {"xinfo", run_xinfo, 2, false},
        {"xpending", run_xpending, 1, true},
        {"xclaim", run_xclaim, 1, true},
        {"xautoclaim", run_xautoclaim, 1, true},
        {"del", run_del, 1, false},
        {"pexpire", run_pexpire, 1, false},
        {"rename", run_rename, 1, false},
    };
    const struct row *row = rows;
    while (strcmp(row->name, call->words[0]) != 0) {
        row++;
        assert(row < rows + sizeof rows / sizeof *rows);
    }
    call->key = number_at(call, row->key_at);
    call->group = number_at(call, row->key_at + 1);
    call->stream = look(call->model, call->key);
    if (row->needs_group && !call->stream->groups[call->group].exists) {
        say(call, "NOGROUP");
    } else {
        row->run(call);
    }
}

const char *stream_model_run(struct stream_model *model, const char *commands)
{
    byte_buffer_consume(&model->answer, byte_buffer_size(&model->answer));
    while (*commands != '\0') {
        struct call call = {.model = model};
        commands = split(&call, commands);
        run_one(&call);
    }
    byte_buffer_append(&model->answer, "", 1);
    return (const char *)byte_buffer_front(&model->answer);
}

const char *stream_model_try(struct stream_model *model, const char *commands)
{
    struct stream_model copy = {.log_time_ms = model->log_time_ms, .answer = model->answer};
    for (uint32_t i = 0; i < MODEL_STREAMS; i++) {
        struct model_stream *stream = &copy.streams[i];
        *stream = *look(model, i);
        stream->entries = stream->count == 0
                              ? NULL
                              : allocate_copy(stream->entries, stream->count * sizeof *stream->entries);
    }
    const char *answer = stream_model_run(&copy, commands);
    for (uint32_t i = 0; i < MODEL_STREAMS; i++) {
        const struct model_stream *before = &model->streams[i], *after = &copy.streams[i];
        if (memcmp(before, after, offsetof(struct model_stream, entries)) != 0 ||
            before->count != after->count ||
            (before->count > 0 &&
             memcmp(before->entries, after->entries, before->count * sizeof *before->entries) != 0)) {
            answer = NULL;
        }
    }
    model->answer = copy.answer;
    copy.answer = (struct byte_buffer){0};
    stream_model_deinit(&copy);
    return answer;
}

bool stream_model_is_same(const char *answer, const char *told)
{
    for (; *answer != '\0' && (*answer == '?' || *answer == *told); answer++) {
        told += *answer == '?' ? strcspn(told, " ") : 1;
    }
    return *answer == *told;
}

void stream_model_deinit(struct stream_model *model)
{
    for (uint32_t i = 0; i < MODEL_STREAMS; i++) {
        stream_model_remove(&model->streams[i]);
    }
    byte_buffer_deinit(&model->answer);
    free(model->deliveries);
}
