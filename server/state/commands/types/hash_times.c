/* hash_times.c: the commands for fields that expire: HEXPIRE and its family, HGETDEL, HGETEX, HSETEX. */
#include "hash_rows.h"

#include "command_text.h"
#include "field_times.h"
#include "item_limits.h"
#include "key_access.h"
#include "large_replies.h"
#include "number_parse.h"
#include "open_key.h"

enum { MS_PER_SECOND = 1000, NO_FIELD = -2, NO_TIME = -1 };

struct time_form {
    const char *word;
    int64_t unit_ms;
    bool is_moment;
};
enum { EX, PX, EXAT, PXAT, TIME_FORMS_COUNT };
static const struct time_form TIME_FORMS[] = {
    {"ex", MS_PER_SECOND, false}, {"px", 1, false}, {"exat", MS_PER_SECOND, true}, {"pxat", 1, true}};

enum condition { NX, XX, GT, LT, ALWAYS };

struct request {
    struct open_key open;
    const struct time_form *form;
    enum condition condition;
    uint64_t due_ms;  /* log time; 0: never */
    bool sets_time;   /* otherwise fields keep theirs */
    uint32_t first;   /* position of the first field */
    uint32_t end;     /* of the fields. Options may follow */
    bool deletes;     /* also during an import, when no time passes */
    bool has_time;    /* among its options */
    bool has_changed; /* the hash has to be saved */
};

/* ---- words. False: the error has been answered ---- */

static bool refuse(const struct request *request, const char *error)
{
    reply_error(request->open.context->reply, error);
    return false;
}

static bool read_time(struct request *request, const struct argument *word)
{
    struct command_context *context = request->open.context;
    const int64_t offset_ms = map_get_meta(context->map)->clock_offset_ms;
    const int64_t base_ms = request->form->is_moment ? 0 : (int64_t)context->log_time_ms + offset_ms;
    int64_t number;
    if (!number_parse_int64(word->bytes, word->size, &number)) {
        return refuse(request, ERROR_NOT_AN_INTEGER);
    }
    if (number < 0) {
        return refuse(request, "ERR invalid expire time, must be >= 0");
    }
    if (number > (FIELD_TIMES_MOMENT_MS_MAX - base_ms) / request->form->unit_ms) {
        reply_error_format(context->reply, "ERR invalid expire time in '%s' command", context->command->name);
        return false;
    }
    const int64_t due_ms = base_ms + number * request->form->unit_ms - offset_ms;
    request->due_ms = due_ms > 0 ? (uint64_t)due_ms : 1;
    request->sets_time = true;
    return true;
}

static bool refuse_count(const struct request *request)
{
    const struct command_context *context = request->open.context;
    reply_error_format(context->reply, "ERR wrong number of arguments for '%s' command",
                       context->command->name);
    return false;
}

static const struct time_form *find_time_form(const struct argument *word)
{
    for (size_t i = 0; i < TIME_FORMS_COUNT; i++) {
        if (command_word_is(word, TIME_FORMS[i].word)) {
            return &TIME_FORMS[i];
        }
    }
    return NULL;
}

static enum condition find_condition(const struct argument *word)
{
    static const char *const NAMES[] = {[NX] = "nx", [XX] = "xx", [GT] = "gt", [LT] = "lt"};
    enum condition condition = NX;
    while (condition < ALWAYS && !command_word_is(word, NAMES[condition])) {
        condition++;
    }
    return condition;
}

static bool is_option(const struct argument *word)
{
    return find_time_form(word) != NULL || find_condition(word) != ALWAYS ||
           command_word_is(word, "persist") || command_word_is(word, "keepttl") ||
           command_word_is(word, "fnx") || command_word_is(word, "fxx");
}

/* Reads the option at *at, and leaves *at at its last word. */
typedef bool option_reader(struct request *request, uint32_t *at);

/* FIELDS, their number, and `step` arguments for each. As in Redis 8.4, options may follow if there is a
 * reader for them. */
static bool read_fields(struct request *request, uint32_t at, uint32_t step, const char *bad_number,
                        option_reader *read_option)
{
    const struct argument *arguments = request->open.context->arguments;
    const uint32_t count = request->open.context->arguments_count;
    int64_t number;
    if (at >= count || !command_word_is(&arguments[at], "fields")) {
        return refuse(request, "ERR Mandatory argument FIELDS is missing or not at the right position");
    }
    if (count - at < (step == 1 ? 2 : 4)) {
        return refuse_count(request);
    }
    if (!number_parse_int64(arguments[at + 1].bytes, arguments[at + 1].size, &number) || number < 1 ||
        (step > 1 && number > INT32_MAX)) {
        return refuse(request, bad_number);
    }
    request->first = at + 2;
    request->end = count;
    if (number * step == count - request->first) {
        return true;
    }
    if (read_option != NULL && command_knows_newer_forms(request->open.context->map) &&
        number * step < count - request->first && is_option(&arguments[request->first + number * step])) {
        bool is_well = true;
        request->end = request->first + (uint32_t)number * step;
        for (at = request->end; is_well && at < count; at++) {
            is_well = read_option(request, &at);
        }
        return is_well;
    }
    return step == 1 ? refuse(request, "ERR The `numfields` parameter must match the number of arguments")
                     : refuse_count(request);
}

static bool read_only_fields(struct request *request, uint32_t at, option_reader *read_option)
{
    return read_fields(request, at, 1, "ERR Number of fields must be a positive integer", read_option);
}

static bool refuse_word(const struct request *request, const struct argument *word)
{
    reply_error_format(request->open.context->reply, "ERR unknown argument: %.*s",
                       word->size < 128 ? (int)word->size : 128, (const char *)word->bytes);
    return false;
}

/* EX and its like with their number, or else the word `other`. */
static bool read_time_option(struct request *request, uint32_t *at, const char *other, const char *twice)
{
    const struct command_context *context = request->open.context;
    request->form = find_time_form(&context->arguments[*at]);
    if (request->form == NULL && !command_word_is(&context->arguments[*at], other)) {
        return refuse_word(request, &context->arguments[*at]);
    }
    if (request->has_time) {
        return refuse(request, twice);
    }
    request->has_time = true;
    return request->form == NULL ||
           (++*at < context->arguments_count ? read_time(request, &context->arguments[*at])
                                             : refuse(request, "ERR missing expire time"));
}

/* ---- what all share ---- */

static bool begin(struct request *request, struct command_context *context, const struct time_form *form)
{
    request->form = form;
    request->condition = ALWAYS;
    request->due_ms = 0;
    request->sets_time = request->deletes = request->has_time = request->has_changed = false;
    return open_key_begin(&request->open, context, &context->arguments[1], COLLECTION_HASH);
}

static bool time_has_passed(const struct request *request)
{
    return request->deletes ||
           (request->due_ms != 0 && request->due_ms <= key_expired_until_ms(request->open.context));
}

static const char *event_of_time(const struct request *request)
{
    return request->due_ms == 0 ? "hpersist" : time_has_passed(request) ? "hdel" : "hexpire";
}

static void end(struct request *request)
{
    if (request->has_changed) {
        open_key_save_as(&request->open, event_of_time(request));
    }
    open_key_end(&request->open);
}

/* Of a field that is there. True: the time has passed, and the field is gone. */
static bool set_time(struct request *request, struct argument field)
{
    struct collection *it = &request->open.it;
    const bool has_passed = time_has_passed(request);
    if (has_passed) {
        (void)collection_remove(it, field);
    } else if (field_times_get(it, field) != request->due_ms) {
        field_times_set(it, field, request->due_ms);
    } else if (request->due_ms == 0) {
        return false;
    }
    request->has_changed = true;
    open_key_maybe_pause(&request->open);
    return has_passed;
}

/* Answers a number for each field. `tell` gets those that are there, with their time. */
static void answer_each(struct request *request,
                        int64_t (*tell)(struct request *request, struct argument field, uint64_t due_ms))
{
    const struct command_context *context = request->open.context;
    const bool writes = (context->command->flags & COMMAND_WRITE) != 0;
    struct item item;
    reply_array(context->reply, request->end - request->first);
    const uint64_t mark = map_mark(context->map);
    for (uint32_t i = request->first; i < request->end; i++) {
        const struct argument field = context->arguments[i];
        const bool is_there = writes ? collection_find(&request->open.it, field, &item)
                                     : open_key_look_up(&request->open, field, &item);
        map_release(context->map, mark);
        reply_integer(context->reply,
                      is_there ? tell(request, field, field_times_get(&request->open.it, field)) : NO_FIELD);
        if (writes) {
            open_key_maybe_pause(&request->open);
        }
    }
}

/* ---- HEXPIRE, HPERSIST ---- */

/* A field without a time expires after all others. */
static int64_t expire_field(struct request *request, struct argument field, uint64_t due_ms)
{
    const bool applies[] = {
        [NX] = due_ms == 0,
        [XX] = due_ms != 0,
        [GT] = due_ms != 0 && request->due_ms > due_ms,
        [LT] = due_ms == 0 || request->due_ms < due_ms,
        [ALWAYS] = true,
    };
    return !applies[request->condition] ? 0 : set_time(request, field) ? 2 : 1;
}

static bool read_condition(struct request *request, uint32_t *at)
{
    const struct argument *word = &request->open.context->arguments[*at];
    const enum condition before = request->condition;
    request->condition = find_condition(word);
    return request->condition == ALWAYS ? refuse_word(request, word)
                                        : before == ALWAYS || before == request->condition ||
                                              refuse(request, "ERR Multiple condition flags specified");
}

static void expire(struct command_context *context, const struct time_form *form)
{
    struct request request;
    if (!begin(&request, context, form)) {
        return;
    }
    request.condition = find_condition(&context->arguments[3]);
    if (read_time(&request, &context->arguments[2]) &&
        read_fields(&request, request.condition == ALWAYS ? 3 : 4, 1,
                    "ERR Parameter `numFields` should be greater than 0", read_condition)) {
        answer_each(&request, expire_field);
    }
    end(&request);
}

void command_hexpire(struct command_context *context)
{
    expire(context, &TIME_FORMS[EX]);
}

void command_hpexpire(struct command_context *context)
{
    expire(context, &TIME_FORMS[PX]);
}

void command_hexpireat(struct command_context *context)
{
    expire(context, &TIME_FORMS[EXAT]);
}

void command_hpexpireat(struct command_context *context)
{
    expire(context, &TIME_FORMS[PXAT]);
}

static int64_t persist_field(struct request *request, struct argument field, uint64_t due_ms)
{
    (void)set_time(request, field);
    return due_ms == 0 ? NO_TIME : 1;
}

/* For commands that have nothing but fields behind their key. */
static void run_for_each(struct command_context *context, const struct time_form *form,
                         int64_t (*tell)(struct request *request, struct argument field, uint64_t due_ms))
{
    struct request request;
    if (begin(&request, context, form)) {
        if (read_only_fields(&request, 2, NULL)) {
            answer_each(&request, tell);
        }
        end(&request);
    }
}

void command_hpersist(struct command_context *context)
{
    run_for_each(context, NULL, persist_field);
}

/* ---- HTTL. Seconds are rounded up ---- */

static int64_t tell_time(struct request *request, struct argument field, uint64_t due_ms)
{
    const struct command_context *context = request->open.context;
    const int64_t base_ms = request->form->is_moment     ? -map_get_meta(context->map)->clock_offset_ms
                            : context->clock_ms < due_ms ? (int64_t)context->clock_ms
                                                         : (int64_t)due_ms;
    (void)field;
    return due_ms == 0 ? NO_TIME
                       : ((int64_t)due_ms - base_ms + request->form->unit_ms - 1) / request->form->unit_ms;
}

void command_httl(struct command_context *context)
{
    run_for_each(context, &TIME_FORMS[EX], tell_time);
}

void command_hpttl(struct command_context *context)
{
    run_for_each(context, &TIME_FORMS[PX], tell_time);
}

void command_hexpiretime(struct command_context *context)
{
    run_for_each(context, &TIME_FORMS[EXAT], tell_time);
}

void command_hpexpiretime(struct command_context *context)
{
    run_for_each(context, &TIME_FORMS[PXAT], tell_time);
}

/* ---- HGETDEL, HGETEX ---- */

/* The values are weighed first: a command that is refused has changed nothing. */
static void get_fields(struct request *request)
{
    struct command_context *context = request->open.context;
    struct item item;
    for (uint32_t i = request->first; i < request->end; i++) {
        if (collection_find(&request->open.it, context->arguments[i], &item) &&
            !items_may_read(context, open_key_bytes(&request->open, item.b).size)) {
            return;
        }
        open_key_maybe_pause(&request->open);
    }
    reply_array(context->reply, request->end - request->first);
    for (uint32_t i = request->first; i < request->end; i++) {
        open_key_maybe_pause(&request->open);
        if (!collection_find(&request->open.it, context->arguments[i], &item)) {
            reply_null(context->reply);
            continue;
        }
        const struct pieces value = open_key_bytes(&request->open, item.b);
        (void)large_reply_range(context, &value, 0, value.size);
        if (request->sets_time) {
            (void)set_time(request, context->arguments[i]);
        }
    }
}

void command_hgetdel(struct command_context *context)
{
    struct request request;
    if (!begin(&request, context, NULL)) {
        return;
    }
    request.sets_time = true;
    request.due_ms = 1; /* long ago */
    request.deletes = command_knows_newer_forms(context->map);
    if (read_only_fields(&request, 2, NULL)) {
        get_fields(&request);
    }
    end(&request);
}

static bool read_getex_option(struct request *request, uint32_t *at)
{
    request->sets_time = true;
    return read_time_option(request, at, "persist",
                            "ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified");
}

void command_hgetex(struct command_context *context)
{
    struct request request;
    if (!begin(&request, context, find_time_form(&context->arguments[2]))) {
        return;
    }
    request.sets_time = command_word_is(&context->arguments[2], "persist");
    const uint32_t at = request.form != NULL ? 4 : request.sets_time ? 3 : 2;
    request.has_time = at > 2;
    if ((request.form == NULL || read_time(&request, &context->arguments[3])) &&
        read_only_fields(&request, at, read_getex_option)) {
        get_fields(&request);
    }
    end(&request);
}

/* ---- HSETEX ---- */

static bool read_setex_option(struct request *request, uint32_t *at)
{
    const struct argument *word = &request->open.context->arguments[*at];
    if (!command_word_is(word, "fnx") && !command_word_is(word, "fxx")) {
        request->sets_time = false;
        return read_time_option(request, at, "keepttl",
                                "ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified");
    }
    if (request->condition != ALWAYS) {
        return refuse(request, "ERR Only one of FXX or FNX arguments can be specified");
    }
    request->condition = command_word_is(word, "fnx") ? NX : XX;
    return true;
}

static bool read_setex(struct request *request)
{
    const struct command_context *context = request->open.context;
    uint32_t at = 2;
    request->sets_time = true;
    for (; at + 1 < context->arguments_count && !command_word_is(&context->arguments[at], "fields"); at++) {
        if (!read_setex_option(request, &at)) {
            return false;
        }
    }
    /* An upload finds the values by counting from the end. */
    return read_fields(request, at, 2, "ERR invalid number of fields", read_setex_option) &&
           (context->write.upload == NULL || (context->arguments_count - request->end) % 2 == 0 ||
            refuse(request, "ERR in a request of this size, the options must come before FIELDS"));
}

/* False: the condition does not hold for all fields. */
static bool set_fields(struct request *request)
{
    const struct command_context *context = request->open.context;
    struct item item;
    for (uint32_t i = request->first; i < request->end && request->condition != ALWAYS; i += 2) {
        if (collection_find(&request->open.it, context->arguments[i], &item) != (request->condition == XX)) {
            return false;
        }
        open_key_maybe_pause(&request->open);
    }
    for (uint32_t i = request->first; i < request->end; i += 2) {
        (void)collection_put(&request->open.it,
                             &(struct item){context->arguments[i], context->arguments[i + 1]});
        open_key_maybe_pause(&request->open);
        if (request->sets_time) {
            (void)set_time(request, context->arguments[i]);
        }
    }
    return true;
}

/* `hset`, and then the event of the time. */
static void save_set_fields(struct request *request)
{
    struct open_key *open = &request->open;
    if (open_key_count(open) == 0) {
        key_event(open->context, KEY_EVENTS_HASH, "hset", open->key);
        open_key_save_as(open, "hdel");
        return;
    }
    open_key_save_as(open, "hset");
    if (request->due_ms != 0) {
        key_event(open->context, KEY_EVENTS_HASH, event_of_time(request), open->key);
    }
}

void command_hsetex(struct command_context *context)
{
    struct request request = {.open.context = context, .condition = ALWAYS};
    /* Unlike the others, it reads its words before it looks at the key, as in Redis. */
    if (!read_setex(&request) ||
        !open_key_begin(&request.open, context, &context->arguments[1], COLLECTION_HASH)) {
        return;
    }
    if (open_key_has_room(&request.open, context->arguments_count / 2)) {
        const bool are_set = set_fields(&request);
        if (are_set) {
            save_set_fields(&request);
        }
        reply_integer(context->reply, are_set ? 1 : 0);
    }
    open_key_end(&request.open);
}
