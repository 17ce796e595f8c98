/* stream_add.c: XADD, and the commands that decide what it adds next: XSETID, XCFGSET and XIDMPRECORD. */
#include "cluster_settings.h"
#include "import_row.h"
#include "item_limits.h"
#include "storage_hash.h"
#include "stream_replies.h"
#include "stream_rows.h"
#include "stream_tokens.h"
#include "stream_trim.h"

struct addition {
    struct stream_trim trim;
    bool needs_stream;
    enum { ID_BY_CLOCK, ID_WITHOUT_SEQUENCE, ID_GIVEN } id_kind;
    struct stream_id id;
    struct stream_token token; /* without a producer: there is none. Without a name: IDMPAUTO */
    uint32_t fields_at;
};

/* ---- the arguments of XADD ---- */

static void take_token(struct command_context *context, uint32_t *at, struct stream_token *token,
                       bool has_name)
{
    if (token->producer.size > 0) {
        context->refusal = "ERR syntax error, IDMP/IDMPAUTO specified multiple times";
        return;
    }
    token->producer = context->arguments[++*at];
    token->name = has_name ? context->arguments[++*at] : (struct argument){0};
    if (token->producer.size == 0) {
        context->refusal = has_name ? "ERR syntax error, IDMP requires a non-empty producer ID"
                                    : "ERR syntax error, IDMPAUTO requires a non-empty producer ID";
    } else if (has_name && token->name.size == 0) {
        context->refusal = "ERR syntax error, IDMP requires a non-empty idempotent ID";
    }
}

/* As stream_trim_take_option(). */
static bool take_option(struct command_context *context, uint32_t *at, struct addition *addition)
{
    const bool has_token = stream_option_is(context, *at, "idmp", 2);
    if (has_token || stream_option_is(context, *at, "idmpauto", 1)) {
        take_token(context, at, &addition->token, has_token);
        return true;
    }
    if (stream_option_is(context, *at, "nomkstream", 0)) {
        addition->needs_stream = true;
        return true;
    }
    return stream_trim_take_option(context, at, &addition->trim);
}

/* Redis sends its replicas a token with the ID that it chose, so an import may have both. */
static void take_id(struct command_context *context, struct argument word, struct addition *addition)
{
    const bool lacks_sequence = word.size > 2 && word.bytes[word.size - 1] == '*' &&
                                memchr(word.bytes, '-', word.size) == word.bytes + word.size - 2;
    word.size -= lacks_sequence ? 2 : 0;
    addition->id_kind = lacks_sequence ? ID_WITHOUT_SEQUENCE : ID_GIVEN;
    if (!stream_id_read(word, 0, &addition->id)) {
        context->refusal = ERROR_STREAM_ID;
    } else if (addition->token.producer.size > 0 &&
               !(import_row_follows(context->map) && command_knows_newer_forms(context->map))) {
        context->refusal = "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs";
    }
}

static bool take_addition(struct command_context *context, struct addition *addition)
{
    const uint32_t count = context->arguments_count;
    uint32_t at = 2;
    for (; at < count && context->refusal == NULL && !stream_word_is(&context->arguments[at], '*'); at++) {
        if (!take_option(context, &at, addition)) {
            take_id(context, context->arguments[at], addition);
            break;
        }
    }
    addition->fields_at = at + 1;
    if (context->refusal != NULL || !stream_trim_check(context, &addition->trim)) {
        return false;
    }
    if (addition->fields_at >= count || (count - addition->fields_at) % 2 != 0) {
        return stream_refuse(context, "ERR wrong number of arguments for 'xadd' command");
    }
    return addition->id_kind != ID_GIVEN || !stream_id_is(addition->id, STREAM_ID_MIN) ||
           stream_refuse(context, "ERR The ID specified in XADD must be greater than 0-0");
}

/* ---- tokens ---- */

/* A stream takes the cluster's defaults when it first uses tokens. */
static void begin_tokens(struct open_stream *open)
{
    struct stream_head *head = &open->it.head;
    if (!stream_uses_tokens(&open->it)) {
        head->token_seconds = cluster_setting(open->context->map, CLUSTER_SETTING_TOKEN_SECONDS);
        head->tokens_max = cluster_setting(open->context->map, CLUSTER_SETTING_TOKENS_MAX);
    }
}

/* For IDMPAUTO. It is a sum, because the order of the fields does not matter. */
static struct argument token_of_content(struct argument fields, uint8_t room[STREAM_CONTENT_TOKEN_BYTES])
{
    uint64_t sums[2] = {0}, hash[2];
    struct item field;
    for (const uint8_t *begin = fields.bytes; stream_next_field(&fields, &field); begin = fields.bytes) {
        storage_hash_wide(begin, (size_t)(fields.bytes - begin), hash);
        sums[0] += hash[0];
        sums[1] += hash[1];
    }
    storage_put_u64(room, sums[0]);
    storage_put_u64(room + sizeof *sums, sums[1]);
    return (struct argument){room, STREAM_CONTENT_TOKEN_BYTES};
}

/* ---- XADD ---- */

static bool choose_id(struct open_stream *open, const struct addition *addition, struct stream_id *id)
{
    struct command_context *context = open->context;
    const struct stream_id last = open->it.head.last_id;
    if (stream_id_is(last, STREAM_ID_MAX)) {
        return stream_refuse(context,
                             "ERR The stream has exhausted the last possible ID, unable to add more items");
    }
    *id = addition->id;
    if (addition->id_kind == ID_BY_CLOCK) {
        *id = stream_next_id(&open->it, stream_wall_clock_ms(context, context->log_time_ms));
    } else if (addition->id_kind == ID_WITHOUT_SEQUENCE && id->ms == last.ms) {
        id->sequence = last.sequence + 1;
    }
    return stream_id_is_below(last, *id) ||
           stream_refuse(context,
                         "ERR The ID specified in XADD is equal or smaller than the target stream top item");
}

static void add(struct open_stream *open, const struct addition *addition, struct argument fields)
{
    struct command_context *context = open->context;
    struct stream_entry entry = {.fields = fields};
    struct stream_token token = addition->token;
    uint8_t room[STREAM_CONTENT_TOKEN_BYTES];
    if (token.producer.size > 0) {
        token.name = token.name.size > 0 ? token.name : token_of_content(fields, room);
        begin_tokens(open);
        if (addition->id_kind == ID_BY_CLOCK && stream_find_token(&open->it, &token, context->log_time_ms)) {
            open->it.head.duplicates_count++;
            open_stream_save(open, STREAM_TOUCHED, NULL);
            stream_reply_id(context->reply, token.id);
            return;
        }
    }
    const bool trims =
        choose_id(open, addition, &entry.id) && stream_trim_run(open, &addition->trim, &entry) > 0;
    if (context->refusal != NULL) {
        return;
    }
    if (token.producer.size > 0) {
        token.id = entry.id;
        token.added_ms = context->log_time_ms;
        stream_add_token(&open->it, &token, context->log_time_ms);
    }
    open_stream_save(open, STREAM_ENTRIES_CHANGED, "xadd");
    if (trims) {
        key_event(context, KEY_EVENTS_STREAM, "xtrim", open->key.key);
    }
    stream_reply_id(context->reply, entry.id);
}

void command_xadd(struct command_context *context)
{
    struct addition addition = {0};
    if (!take_addition(context, &addition)) {
        return;
    }
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, context, &context->arguments[1]) || !open_stream_has_room(&open)) {
        return;
    }
    if (!open.exists && addition.needs_stream) {
        reply_null(context->reply);
        return;
    }
    struct byte_buffer fields = {0};
    for (uint32_t at = addition.fields_at; at < context->arguments_count; at += 2) {
        node_append_item(&fields, &(struct item){context->arguments[at], context->arguments[at + 1]});
    }
    add(&open, &addition, (struct argument){byte_buffer_front(&fields), byte_buffer_size(&fields)});
    byte_buffer_deinit(&fields);
}

/* ---- XSETID ---- */

/* What is not given stays as it is in *head. */
static bool take_head(struct command_context *context, struct stream_head *head)
{
    (void)stream_take_id(context, 2, &head->last_id);
    for (uint32_t at = 3; at < context->arguments_count && context->refusal == NULL; at += 2) {
        if (stream_option_is(context, at, "entriesadded", 1)) {
            (void)stream_take_within(context, at + 1, 0, INT64_MAX, "ERR entries_added must be positive",
                                     &head->added_count);
        } else if (!stream_option_is(context, at, "maxdeletedid", 1)) {
            context->refusal = ERROR_SYNTAX;
        } else if (stream_take_id(context, at + 1, &head->deleted_id) &&
                   stream_id_is_below(head->last_id, head->deleted_id)) {
            context->refusal =
                "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id";
        }
    }
    return context->refusal == NULL;
}

void command_xsetid(struct command_context *context)
{
    struct stream_head given = {.added_count = UINT64_MAX};
    if (!take_head(context, &given)) {
        return;
    }
    OPEN_STREAM(open);
    if (!open_stream_begin_existing(&open, context, &context->arguments[1], ERROR_NO_SUCH_KEY)) {
        return;
    }
    struct stream_head *head = &open.it.head;
    if (stream_id_is_below(given.last_id, head->deleted_id)) {
        context->refusal = "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id";
    } else if (stream_entries_behind(&open.it, given.last_id).count > 0) {
        context->refusal = "ERR The ID specified in XSETID is smaller than the target stream top item";
    } else if (given.added_count < head->length) {
        context->refusal =
            "ERR The entries_added specified in XSETID is smaller than the target stream length";
    } else {
        head->last_id = given.last_id;
        head->added_count = given.added_count == UINT64_MAX ? head->added_count : given.added_count;
        head->deleted_id =
            stream_id_is(given.deleted_id, STREAM_ID_MIN) ? head->deleted_id : given.deleted_id;
        open_stream_save(&open, STREAM_GROUPS_CHANGED, "xsetid");
        reply_simple(context->reply, "OK");
    }
}

/* ---- XCFGSET and XIDMPRECORD ---- */

/* What is not given stays 0. */
static bool take_token_limits(struct command_context *context, uint64_t *seconds, uint64_t *tokens_max)
{
    for (uint32_t at = 2; at < context->arguments_count && context->refusal == NULL; at += 2) {
        const bool is_duration = stream_option_is(context, at, "idmp-duration", 1);
        if (!is_duration && !stream_option_is(context, at, "idmp-maxsize", 1)) {
            context->refusal = ERROR_SYNTAX;
        } else if (*(is_duration ? seconds : tokens_max) != 0) {
            context->refusal = is_duration ? "ERR IDMP-DURATION specified multiple times"
                                           : "ERR IDMP-MAXSIZE specified multiple times";
        } else if (is_duration) {
            (void)stream_take_within(context, at + 1, 1, STREAM_TOKEN_SECONDS_MAX,
                                     "ERR IDMP-DURATION must be between 1 and 86400 seconds", seconds);
        } else {
            (void)stream_take_within(context, at + 1, 1, STREAM_TOKENS_MAX,
                                     "ERR IDMP-MAXSIZE must be between 1 and 10000 entries", tokens_max);
        }
    }
    return context->arguments_count > 2
               ? context->refusal == NULL
               : stream_refuse(context, "ERR At least one parameter must be specified");
}

void command_xcfgset(struct command_context *context)
{
    uint64_t seconds = 0, tokens_max = 0;
    OPEN_STREAM(open);
    if (!open_stream_begin_existing(&open, context, &context->arguments[1], ERROR_NO_SUCH_KEY) ||
        !take_token_limits(context, &seconds, &tokens_max)) {
        return;
    }
    struct stream_head *head = &open.it.head;
    begin_tokens(&open);
    seconds = seconds != 0 ? seconds : head->token_seconds;
    tokens_max = tokens_max != 0 ? tokens_max : head->tokens_max;
    if (seconds != head->token_seconds || tokens_max != head->tokens_max) {
        const struct stream_range all = stream_token_items(&open.it);
        if (!open_key_remove_range(&open.key, all.first, all.count)) {
            return;
        }
    }
    head->token_seconds = seconds;
    head->tokens_max = tokens_max;
    open_stream_save(&open, STREAM_PENDING_CHANGED, NULL);
    reply_simple(context->reply, "OK");
}

void command_xidmprecord(struct command_context *context)
{
    struct stream_token token = {.producer = context->arguments[2], .name = context->arguments[3]},
                        known = token;
    struct stream_entry entry;
    if (!stream_take_id(context, 4, &token.id) ||
        !(token.producer.size > 0 || stream_refuse(context, "ERR producer ID must be non-empty")) ||
        !(token.name.size > 0 || stream_refuse(context, "ERR idempotent ID must be non-empty"))) {
        return;
    }
    OPEN_STREAM(open);
    if (!open_stream_begin_existing(&open, context, &context->arguments[1], ERROR_NO_SUCH_KEY) ||
        !open_stream_has_room(&open)) {
        return;
    }
    begin_tokens(&open);
    if (!stream_find_entry(&open.it, token.id, &entry)) {
        context->refusal = "ERR No such message in stream";
    } else if (!stream_find_token(&open.it, &known, context->log_time_ms)) {
        token.added_ms = context->log_time_ms;
        stream_add_token(&open.it, &token, context->log_time_ms);
        open_stream_save(&open, STREAM_PENDING_CHANGED, NULL);
    } else if (!stream_id_is(known.id, token.id)) {
        context->refusal = "ERR IID already exists for this producer with a different stream ID";
    }
    reply_simple(context->reply, "OK");
}
