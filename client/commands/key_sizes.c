/* key_sizes.c: see key_sizes.h. */
#include "key_sizes.h"

#include "allocate.h"
#include "answer_print.h"
#include "json.h"
#include "progress.h"
#include "text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { SIZE_TEXT_BYTES_MAX = 40, NAME_SHOWN_BYTES_MAX = 200 };

enum map_value_type key_sizes_find_type(const struct answer *name)
{
    for (size_t i = 0; i < MAP_VALUE_TYPES_END; i++) {
        if (value_type(i)->length_command != NULL && answer_is(name, value_type(i)->name)) {
            return (enum map_value_type)i;
        }
    }
    return 0;
}

void key_sizes_add(struct key_sizes *sizes, enum map_value_type type, const struct answer *key, uint64_t size)
{
    struct type_sizes *its = &sizes->types[type];
    sizes->keys_count++;
    its->keys_count++;
    its->total += size;
    size_t slot = its->largest_count;
    while (slot > 0 && its->largest[slot - 1].size < size) {
        slot--;
    }
    if (slot == KEY_SIZES_LARGEST_MAX) {
        return;
    }
    if (its->largest_count == KEY_SIZES_LARGEST_MAX) {
        free(its->largest[--its->largest_count].name);
    }
    memmove(its->largest + slot + 1, its->largest + slot, (its->largest_count - slot) * sizeof *its->largest);
    its->largest[slot] = (struct large_key){allocate_copy(key->text, key->size), key->size, size};
    its->largest_count++;
}

void key_sizes_deinit(struct key_sizes *sizes)
{
    for (size_t type = 0; type < MAP_VALUE_TYPES_END; type++) {
        for (size_t i = 0; i < sizes->types[type].largest_count; i++) {
            free(sizes->types[type].largest[i].name);
        }
    }
    *sizes = (struct key_sizes){0};
}

static const char *unit_of(const struct key_sizes *sizes, size_t type)
{
    return sizes->is_memory ? "byte" : value_type(type)->unit;
}

static const char *format_size(uint64_t size, const char *unit, char text[SIZE_TEXT_BYTES_MAX])
{
    if (strcmp(unit, "byte") == 0) {
        return progress_format_size(size, text);
    }
    if (size != 1 && strcmp(unit, "entry") == 0) {
        snprintf(text, SIZE_TEXT_BYTES_MAX, "%" PRIu64 " entries", size);
    } else {
        snprintf(text, SIZE_TEXT_BYTES_MAX, "%" PRIu64 " %s%s", size, unit, size == 1 ? "" : "s");
    }
    return text;
}

static void append_largest(struct byte_buffer *text, const struct key_sizes *sizes, size_t type)
{
    char size[SIZE_TEXT_BYTES_MAX];
    for (size_t i = 0; i < sizes->types[type].largest_count; i++) {
        const struct large_key *key = &sizes->types[type].largest[i];
        const bool is_cut = key->name_size > NAME_SHOWN_BYTES_MAX;
        text_append_format(text, "%-6s  %18s  ", value_type(type)->name,
                           format_size(key->size, unit_of(sizes, type), size));
        text_append_escaped(text, key->name, is_cut ? NAME_SHOWN_BYTES_MAX : key->name_size, true);
        text_append(text, is_cut ? "...\n" : "\n");
    }
}

void key_sizes_append_table(struct byte_buffer *text, const struct key_sizes *sizes)
{
    char total[SIZE_TEXT_BYTES_MAX], average[SIZE_TEXT_BYTES_MAX];
    if (sizes->keys_count == 0) {
        text_append(text, "no keys\n");
        return;
    }
    text_append_format(text, "%-6s  %18s  %s\n", "TYPE", "SIZE", "KEY");
    for (size_t type = 0; type < MAP_VALUE_TYPES_END; type++) {
        append_largest(text, sizes, type);
    }
    text_append_format(text, "\n%-6s  %18s  %18s  %10s\n", "TYPE", "TOTAL", "AVERAGE", "KEYS");
    for (size_t type = 0; type < MAP_VALUE_TYPES_END; type++) {
        const struct type_sizes *its = &sizes->types[type];
        if (its->keys_count > 0) {
            const uint64_t mean = (its->total + its->keys_count / 2) / its->keys_count;
            text_append_format(text, "%-6s  %18s  %18s  %10" PRIu64 "\n", value_type(type)->name,
                               format_size(its->total, unit_of(sizes, type), total),
                               format_size(mean, unit_of(sizes, type), average), its->keys_count);
        }
    }
}

static cJSON *type_as_json(const struct type_sizes *its, const char *unit)
{
    cJSON *object = cJSON_CreateObject(), *largest = cJSON_CreateArray();
    json_add_number(object, "keys", its->keys_count, true);
    json_add_word(object, "unit", unit, true);
    json_add_number(object, "total", its->total, true);
    json_add(object, "largest", largest);
    for (size_t i = 0; i < its->largest_count; i++) {
        cJSON *key = cJSON_CreateObject();
        json_add(key, "key", answer_print_json_text(its->largest[i].name, its->largest[i].name_size));
        json_add_number(key, "size", its->largest[i].size, true);
        cJSON_AddItemToArray(largest, key);
    }
    return object;
}

void key_sizes_add_json(cJSON *object, const struct key_sizes *sizes)
{
    cJSON *types = cJSON_CreateObject();
    json_add_number(object, "keys", sizes->keys_count, true);
    json_add(object, "types", types);
    for (size_t type = 0; type < MAP_VALUE_TYPES_END; type++) {
        if (value_type(type)->length_command != NULL) {
            json_add(types, value_type(type)->name, type_as_json(&sizes->types[type], unit_of(sizes, type)));
        }
    }
}
