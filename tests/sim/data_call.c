/* data_call.c: see data_call.h. */
#include "data_collections.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct data_text {
    struct data_text *next;
    uint8_t bytes[];
};

void *data_resize(void *array, size_t count, size_t element_bytes)
{
    void *resized = reallocarray(array, count + 1, element_bytes);
    if (resized == NULL) {
        abort();
    }
    return resized;
}

struct argument data_keep(struct data_model *model, struct argument bytes)
{
    struct data_text *text = data_resize(NULL, sizeof *text + bytes.size, 1);
    if (bytes.size > 0) {
        memcpy(text->bytes, bytes.bytes, bytes.size);
    }
    text->next = model->texts;
    model->texts = text;
    return (struct argument){text->bytes, bytes.size};
}

bool data_is_word(const struct argument *argument, const char *word)
{
    return argument->size == strlen(word) &&
           strncasecmp((const char *)argument->bytes, word, argument->size) == 0;
}

int data_compare(struct argument left, struct argument right)
{
    const size_t common = left.size < right.size ? left.size : right.size;
    const int order = common == 0 ? 0 : memcmp(left.bytes, right.bytes, common);
    return order != 0 ? order : (left.size > right.size) - (left.size < right.size);
}

void data_model_deinit(struct data_model *model)
{
    while (model->keys != NULL) {
        struct data_key *key = model->keys;
        model->keys = key->next;
        data_remove_key(key);
        byte_buffer_deinit(&key->name);
        free(key);
    }
    while (model->texts != NULL) {
        struct data_text *text = model->texts;
        model->texts = text->next;
        free(text);
    }
    *model = (struct data_model){0};
}

/* ---- keys ---------------------------------------------------------------------------------------- */

static struct data_sight look_at_field(const struct data_model *model, const struct data_item *item,
                                       struct data_asker asker)
{
    return data_look(model, &(struct data_key){.exists = true, .expiry = item->expiry, .gone_us = UINT64_MAX},
                     asker);
}

struct data_sight data_look_at_fields(const struct data_model *model, const struct data_key *key,
                                      struct data_asker asker)
{
    struct data_sight all = {.alive = key->items_count == 0, .gone = key->items_count > 0};
    for (size_t i = 0; i < key->items_count; i++) {
        const struct data_sight sight = look_at_field(model, &key->items[i], asker);
        all = (struct data_sight){.alive = all.alive || sight.alive, .gone = all.gone && sight.gone};
    }
    return all;
}

/* Of the fields that may have expired or not, some bits of view->gone say how many have. */
static void expire_fields(struct data_view *view, struct data_key *key)
{
    size_t doubtful_count = 0, gone_count = 0;
    for (size_t i = key->items_count; i-- > 0;) {
        const struct data_sight sight = look_at_field(view->base, &key->items[i], view->asker);
        doubtful_count += sight.alive && sight.gone ? 1 : 0;
        data_remove_items(key, i, sight.alive ? 0 : 1);
    }
    for (size_t bit = 1; bit <= doubtful_count; bit *= 2) {
        gone_count += bit * (view->gone >> view->doubtful_count++ & 1);
    }
    for (; gone_count > 0 && doubtful_count > 0; gone_count--, doubtful_count--) {
        size_t first = SIZE_MAX;
        for (size_t i = 0; i < key->items_count; i++) {
            const bool is_earlier =
                first == SIZE_MAX || key->items[i].expiry.at_ms < key->items[first].expiry.at_ms;
            first = is_earlier && look_at_field(view->base, &key->items[i], view->asker).gone ? i : first;
        }
        data_remove_items(key, first, 1);
    }
}

static void take_from_base(struct data_view *view, struct data_key *key, const struct argument *name)
{
    const struct data_key *original = data_find_key(view->base, name);
    const struct data_sight sight = data_look(view->base, original, view->asker);
    const bool is_doubtful = sight.alive && sight.gone;
    if (is_doubtful ? (view->gone >> view->doubtful_count++ & 1) == 0 : sight.alive) {
        data_copy_value(key, original);
    }
    if (key->type == DATA_HASH) {
        expire_fields(view, key);
    }
}

struct data_key *data_find_key(struct data_model *model, const struct argument *name)
{
    for (struct data_key *key = model->keys; key != NULL; key = key->next) {
        if (key->database == model->database && byte_buffer_size(&key->name) == name->size &&
            (name->size == 0 || memcmp(byte_buffer_front(&key->name), name->bytes, name->size) == 0)) {
            return key;
        }
    }
    struct data_key *key = data_resize(NULL, 0, sizeof *key);
    *key = (struct data_key){.next = model->keys, .database = model->database};
    model->keys = key;
    byte_buffer_append(&key->name, name->bytes, name->size);
    if (model->view != NULL) {
        take_from_base(model->view, key, name);
    }
    return key;
}

struct data_key *data_touch(const struct data_call *call, uint32_t argument)
{
    struct data_key *key = data_find_key(call->model, &call->arguments[argument]);
    if (key->exists &&
        (data_is_due(call->model, key) || (key->expiry.at_ms != 0 && key->gone_us < call->asker.asked_us))) {
        data_remove_key(key);
    }
    for (size_t i = key->type == DATA_HASH ? key->items_count : 0; i-- > 0;) {
        if (data_due_ms(call->model, &key->items[i].expiry) <= call->model->log_time_ms) {
            data_remove_items(key, i, 1);
        }
    }
    if (call->asker.asked_us > key->alive_us) {
        key->alive_us = call->asker.asked_us;
    }
    return key;
}

void data_clear_key(struct data_key *key)
{
    byte_buffer_deinit(&key->value);
    free(key->items);
    key->items = NULL;
    key->items_count = key->popped_count = 0;
    key->type = DATA_STRING;
}

void data_remove_key(struct data_key *key)
{
    data_clear_key(key);
    key->exists = false;
    key->expiry = (struct data_expiry){0};
}

void data_copy_value(struct data_key *to, const struct data_key *from)
{
    data_clear_key(to);
    to->exists = from->exists;
    to->type = from->type;
    to->items_count = from->items_count;
    to->popped_count = from->popped_count;
    if (from->items_count > 0) {
        to->items = data_resize(NULL, from->items_count, sizeof *to->items);
        memcpy(to->items, from->items, from->items_count * sizeof *to->items);
    } else if (byte_buffer_size(&from->value) > 0) {
        byte_buffer_append(&to->value, byte_buffer_front(&from->value), byte_buffer_size(&from->value));
    }
}

uint64_t data_due_ms(const struct data_model *model, const struct data_expiry *expiry)
{
    const int64_t at_ms = (int64_t)expiry->at_ms - (expiry->is_wall_clock ? model->clock_offset_ms : 0);
    return expiry->at_ms == 0 ? UINT64_MAX : at_ms < 0 ? 0 : (uint64_t)at_ms;
}

bool data_is_due(const struct data_model *model, const struct data_key *key)
{
    return data_due_ms(model, &key->expiry) <= model->log_time_ms;
}

struct data_sight data_look(const struct data_model *model, const struct data_key *key,
                            struct data_asker asker)
{
    if (!key->exists || key->expiry.at_ms == 0 || data_is_due(model, key)) {
        const bool is_alive = key->exists && key->expiry.at_ms == 0;
        return (struct data_sight){.alive = is_alive, .gone = !is_alive};
    }
    const struct data_window window = model->window(model->context, &key->expiry);
    return (struct data_sight){.alive = asker.asked_us <= window.latest_us && asker.asked_us <= key->gone_us,
                               .gone = asker.answered_us >= window.earliest_us &&
                                       asker.answered_us >= key->alive_us};
}

/* ---- answers ------------------------------------------------------------------------------------- */

struct answer data_text(enum answer_type type, const void *bytes, size_t size)
{
    char *text = data_resize(NULL, size, 1);
    if (size > 0) {
        memcpy(text, bytes, size);
    }
    text[size] = '\0';
    return (struct answer){.type = type, .text = text, .size = size};
}

void data_answer_integer(const struct data_call *call, int64_t integer)
{
    *call->answer = (struct answer){.type = ANSWER_INTEGER, .integer = integer};
}

void data_answer_ok(const struct data_call *call)
{
    *call->answer = data_text(ANSWER_STATUS, "OK", 2);
}

void data_answer_error(const struct data_call *call, const char *code)
{
    *call->answer = data_text(ANSWER_ERROR, code, strlen(code));
}

struct answer data_model_copy_answer(const struct answer *answer)
{
    struct answer copy = *answer;
    if (answer->text != NULL) {
        copy.text = data_resize(NULL, answer->size, 1);
        memcpy(copy.text, answer->text, answer->size + 1);
    }
    if (answer->elements != NULL) {
        copy.elements = data_resize(NULL, answer->count, sizeof *copy.elements);
        for (size_t i = 0; i < answer->count; i++) {
            copy.elements[i] = data_model_copy_answer(&answer->elements[i]);
        }
    }
    return copy;
}

/* In an array they come in their order, in a set in any order, and in a map in pairs in any order. All of a
 * set or a map differ. */
static bool has_same_elements(const struct answer *answer, const struct answer *other)
{
    const size_t width = answer->type == ANSWER_MAP ? 2 : 1;
    if (other->type != ANSWER_ARRAY || other->count != answer->count) {
        return false;
    }
    for (size_t i = 0; i < answer->count; i += width) {
        size_t at = answer->type == ANSWER_ARRAY ? i : 0;
        const size_t end = answer->type == ANSWER_ARRAY ? i + 1 : other->count;
        while (at < end && !data_model_is_same(&answer->elements[i], &other->elements[at])) {
            at += width;
        }
        if (at >= end ||
            (width == 2 && !data_model_is_same(&answer->elements[i + 1], &other->elements[at + 1]))) {
            return false;
        }
    }
    return true;
}

bool data_model_is_same(const struct answer *answer, const struct answer *other)
{
    if (answer->type == ANSWER_ARRAY || answer->type == ANSWER_SET || answer->type == ANSWER_MAP) {
        return has_same_elements(answer, other);
    }
    const size_t other_size = other->type == ANSWER_ERROR ? strcspn(other->text, " ") : other->size;
    return answer->type == other->type && answer->integer == other->integer && answer->size == other_size &&
           (answer->size == 0 || memcmp(answer->text, other->text, answer->size) == 0);
}

/* ---- numbers ------------------------------------------------------------------------------------- */

bool data_parse_number(const void *bytes, size_t size, int64_t *number)
{
    char text[DATA_NUMBER_BYTES] = "", again[DATA_NUMBER_BYTES];
    if (size == 0 || size >= sizeof text) {
        return false;
    }
    memcpy(text, bytes, size);
    *number = strtoll(text, NULL, 10);
    (void)snprintf(again, sizeof again, "%" PRId64, *number);
    return strlen(again) == size && memcmp(text, again, size) == 0;
}

int64_t data_number_at(const struct data_call *call, uint32_t argument)
{
    int64_t number = 0;
    (void)data_parse_number(call->arguments[argument].bytes, call->arguments[argument].size, &number);
    return number;
}
