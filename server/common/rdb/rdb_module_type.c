/* rdb_module_type.c: see rdb_module_type.h. */
#include "rdb_module_type.h"

#include <stdio.h>

const char RDB_MODULE_MALFORMED[] = "is malformed", RDB_MODULE_TOO_LONG[] = "is too large";

void rdb_module_refuse_type(struct rdb_module_value *value, const char *name)
{
    static const char *const KINDS[][2] = {{"bloomfltr", "a Bloom filter of Valkey"},
                                           {"MBbloomCF", "a cuckoo filter"},
                                           {"CMSk-TYPE", "a count-min sketch"},
                                           {"TopK-TYPE", "a top-k list"},
                                           {"TDIS-TYPE", "a t-digest"},
                                           {"TSDB-TYPE", "a time series"},
                                           {"vectorset", "a vector set"},
                                           {"array", "an array of Redis 8.8"},
                                           {"ft_index0", "a search index"}};
    const char *kind = "of a module's type";
    for (size_t i = 0; i < sizeof KINDS / sizeof KINDS[0]; i++) {
        kind = strcmp(name, KINDS[i][0]) == 0 ? KINDS[i][1] : kind;
    }
    value->type = MAP_VALUE_TYPES_END;
    (void)snprintf(value->refusal, sizeof value->refusal, "is %s (%.32s), which kvd does not have", kind,
                   name);
}

enum map_value_type rdb_module_find_type(const char *name)
{
    unsigned type = 0;
    while (type < MAP_VALUE_TYPES_END &&
           (value_type(type)->module == NULL || strcmp(value_type(type)->name, name) != 0)) {
        type++;
    }
    return (enum map_value_type)type;
}

bool rdb_module_read_value(struct storage_reader *reader, size_t bytes_max, struct rdb_module_value *value)
{
    const struct rdb_module_id id = rdb_module_read_id(reader);
    *value = (struct rdb_module_value){.type = rdb_module_find_type(id.name)};
    const struct rdb_module_type *module = value_type(value->type)->module;
    if (module == NULL && !reader->failed) {
        rdb_module_refuse_type(value, id.name);
        return false;
    }
    if (module != NULL && (id.version < module->version || id.version > module->version_max)) {
        (void)snprintf(value->refusal, sizeof value->refusal, "has version %u of %s, which is too %s for kvd",
                       id.version, id.name, id.version < module->version ? "old" : "new");
        return false;
    }
    const char *refusal =
        module == NULL ? NULL : module->read(reader, id.version, bytes_max, &value->content);
    if (refusal == NULL && rdb_module_read_end(reader)) {
        return true;
    }
    value->is_too_long = refusal == RDB_MODULE_TOO_LONG;
    (void)snprintf(value->refusal, sizeof value->refusal, "%s",
                   refusal != NULL ? refusal : RDB_MODULE_MALFORMED);
    return false;
}

void rdb_module_write_value(enum map_value_type type, const struct rdb_module_writing *writing)
{
    const struct rdb_module_type *module = value_type(type)->module;
    rdb_module_write_id(writing->to, value_type(type)->name, module->version);
    module->write(writing);
    rdb_module_write_end(writing->to);
}

const char *rdb_module_read_string(struct storage_reader *reader, size_t bytes_max,
                                   struct byte_buffer *content)
{
    const size_t size = byte_buffer_size(content);
    const enum rdb_string_result result = !rdb_module_read_string_kind(reader) ? RDB_STRING_MALFORMED
                                          : size > bytes_max
                                              ? RDB_STRING_TOO_LONG
                                              : rdb_string_read(reader, bytes_max - size, content);
    return result == RDB_STRING_MALFORMED                                           ? RDB_MODULE_MALFORMED
           : result == RDB_STRING_TOO_LONG || byte_buffer_size(content) > bytes_max ? RDB_MODULE_TOO_LONG
                                                                                    : NULL;
}

void rdb_module_write_range(const struct rdb_module_writing *writing, uint64_t at, uint64_t size)
{
    rdb_module_write_string_head(writing->to, size);
    FOR_EACH_PART (walk, writing->bytes, at, at + size) {
        byte_buffer_append(writing->to, walk.part.bytes, walk.part.size);
        if (!writing->goes_on(writing->context)) {
            return;
        }
    }
}
