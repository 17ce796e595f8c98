/* rdb_output.c: see rdb_output.h. */
#include "rdb_output.h"

#include "allocate.h"
#include "field_times.h"
#include "minimum.h"
#include "rdb_file.h"
#include "rdb_string.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    VERSION_OF_REDIS_6 = 9,
    VERSION_OF_REDIS_7 = 10,
    VERSION_OF_FIELD_TIMES = 12,
    VERSION_OF_TOKENS = 13,
    BUFFER_BYTES = 1 << 20
};

static void require(const struct rdb_output *output, bool has_worked)
{
    if (!has_worked) {
        MOVE_FAIL(output->move, "cannot write %s: %s", output->part_path, strerror(errno));
    }
}

static void remove_part(void *path)
{
    unlink(path);
}

static unsigned version_for(struct move *move)
{
    const struct argument server =
        argument_of_text(move_has(move, OPTION_FOR) ? move_option(move, OPTION_FOR) : "redis-7");
    const unsigned version = word_is_among(server, "redis-6 redis-6.2") ? VERSION_OF_REDIS_6
                             : word_is_among(server, "redis-7 redis-7.0 redis-7.2 valkey-7 valkey-8")
                                 ? VERSION_OF_REDIS_7
                             : word_is_among(server, "redis-7.4 redis-8") ? VERSION_OF_FIELD_TIMES
                             : word_is_among(server, "redis-8.6")         ? VERSION_OF_TOKENS
                             : word_is_among(server, "valkey-9")          ? (unsigned)RDB_VERSION_OF_VALKEY
                                                                          : 0;
    if (version == 0) {
        move_end(move, EXIT_CODE_USAGE, "--for takes redis-6, redis-7, redis-7.4, redis-8.6 or valkey-9");
    }
    return version;
}

void rdb_output_open(struct rdb_output *output, struct move *move)
{
    char head[RDB_FILE_HEAD_BYTES + 1];
    struct stat facts;
    *output = (struct rdb_output){.move = move,
                                  .version = version_for(move),
                                  .database = UINT64_MAX,
                                  .part_path = allocate_format("%s.part", move->argument)};
    const bool exists = lstat(move->argument, &facts) == 0;
    if (strcmp(move->argument, "-") == 0 || (exists && !S_ISREG(facts.st_mode))) {
        move_end(move, EXIT_CODE_USAGE, "%s is no regular file", move->argument);
    }
    if (exists && !move_has(move, OPTION_REPLACE)) {
        MOVE_FAIL(move, "%s exists. --replace overwrites it.", move->argument);
    }
    const int fd = open(output->part_path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    require(output, fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 && ftruncate(fd, 0) == 0);
    output->file = fdopen(fd, "w");
    move->undo = remove_part;
    move->undo_context = output->part_path;
    (void)snprintf(head, sizeof head, output->version == RDB_VERSION_OF_VALKEY ? "VALKEY%03u" : "REDIS%04u",
                   output->version % 1000);
    byte_buffer_append(&output->bytes, head, RDB_FILE_HEAD_BYTES);
}

static void drain(struct rdb_output *output, size_t bytes_min)
{
    const struct argument bytes = argument_of_buffer(&output->bytes);
    if (bytes.size >= bytes_min) {
        require(output, fwrite(bytes.bytes, 1, bytes.size, output->file) == bytes.size);
        output->checksum = rdb_checksum_add(output->checksum, bytes.bytes, bytes.size);
        output->size += bytes.size;
        bytes_clear(&output->bytes);
        move_show(output->move, "exporting", "Exporting: %lu keys, %s", output->keys_count,
                  SIZE_TEXT(output->size));
    }
}

static void add_byte(struct rdb_output *output, unsigned byte)
{
    byte_buffer_append(&output->bytes, &(uint8_t){(uint8_t)byte}, 1);
}

static void add_u64(struct rdb_output *output, uint64_t number)
{
    storage_put_u64(byte_buffer_reserve(&output->bytes, sizeof number), number);
    byte_buffer_commit(&output->bytes, sizeof number);
}

void rdb_output_library(struct rdb_output *output, struct argument code)
{
    if (output->version == VERSION_OF_REDIS_6) {
        move_say(output->move, "skipped", "Skipped a library, because Redis 6 has no functions: %s",
                 QUOTED(code));
        return;
    }
    add_byte(output, RDB_OPCODE_FUNCTION);
    rdb_string_write(&output->bytes, code.bytes, code.size);
}

static void begin_key(struct rdb_output *output, const struct moved_key *key, unsigned type)
{
    drain(output, BUFFER_BYTES);
    if (key->database != output->database) {
        add_byte(output, RDB_OPCODE_SELECT);
        rdb_length_write(&output->bytes, key->database);
        output->database = key->database;
        output->database_max = max_u64(output->database_max, key->database);
    }
    if (key->expiry_ms != 0) {
        add_byte(output, RDB_OPCODE_EXPIRY);
        add_u64(output, key->expiry_ms);
    }
    add_byte(output, type);
    rdb_string_write(&output->bytes, key->name.bytes, key->name.size);
    output->keys_count++;
}

static bool on_module_part(void *output)
{
    drain(output, BUFFER_BYTES);
    return true;
}

static void add_module_value(struct rdb_output *output, const struct moved_key *key, enum map_value_type type,
                             const struct pieces *bytes, struct collection *it)
{
    const char *server = move_option(output->move, OPTION_FOR), *name = value_type(type)->name;
    if (server != NULL && strncasecmp(server, "valkey", strlen("valkey")) == 0 &&
        !value_type(type)->module->is_in_valkey) {
        MOVE_FAIL(output->move,
                  "the key %s has the type %s, which Valkey cannot load. Leave it out with --skip PATTERN.",
                  QUOTED(key->name), name);
    }
    if ((output->module_types >> type & 1) == 0) {
        move_say(output->move, "warning", "To load this file, a server needs the module for the type %s.",
                 name);
    }
    output->module_types |= 1u << type;
    begin_key(output, key, RDB_FORM_OF_MODULE);
    rdb_module_write_value(type,
                           &(struct rdb_module_writing){bytes, it, &output->bytes, on_module_part, output});
}

void rdb_output_bytes(struct rdb_output *output, const struct moved_key *key, enum map_value_type type,
                      const struct pieces *value)
{
    if (type != MAP_VALUE_STRING) {
        add_module_value(output, key, type, value, NULL);
        return;
    }
    begin_key(output, key, 0);
    rdb_length_write(&output->bytes, value->size);
    FOR_EACH_PART (walk, value, 0, value->size) {
        byte_buffer_append(&output->bytes, walk.part.bytes, walk.part.size);
        drain(output, BUFFER_BYTES);
    }
}

static bool on_stream_part(void *output, uint64_t bytes)
{
    (void)bytes;
    drain(output, BUFFER_BYTES);
    return true;
}

static bool may_have_content_tokens(struct stream *stream)
{
    const struct stream_range producers = stream_producers(stream);
    struct stream_token token;
    for (uint64_t i = 0; i < producers.count; i++) {
        const struct stream_range own = stream_producer_at(stream, producers.first + i, 0, &token.producer);
        for (uint64_t k = 0; k < own.count && stream_token_at(stream, own.first + k, &token); k++) {
            if (token.name.size == STREAM_CONTENT_TOKEN_BYTES) {
                return true;
            }
        }
    }
    return false;
}

static void add_stream(struct rdb_output *output, const struct moved_key *key, struct collection *it,
                       int64_t clock_offset_ms)
{
    enum { NAMED_MAX = 10 };
    struct stream stream;
    stream_open(&stream, it);
    const bool keeps_tokens = stream_uses_tokens(&stream) && output->version == VERSION_OF_TOKENS;
    const uint8_t type = keeps_tokens                            ? RDB_STREAM_WITH_TOKENS
                         : output->version == VERSION_OF_REDIS_6 ? RDB_STREAM_OLDEST
                                                                 : RDB_STREAM_WITH_COUNTS;
    if (stream_uses_tokens(&stream) && (!keeps_tokens || may_have_content_tokens(&stream)) &&
        ++output->stripped_count <= NAMED_MAX) {
        move_say(
            output->move, "warning", "The stream %s %s.%s", QUOTED(key->name),
            keeps_tokens
                ? "may have tokens of XADD IDMPAUTO, which differ between Redis and kvd"
                : "loses its tokens of XADD IDMP and its settings of XCFGSET, which need --for redis-8.6",
            output->stripped_count == NAMED_MAX ? " Further such streams are not named." : "");
    }
    begin_key(output, key, type);
    rdb_stream_write_value(
        &(struct rdb_stream_writing){&output->bytes, &stream, 0, clock_offset_ms, on_stream_part, output},
        type);
    stream_close(&stream);
}

static void add_items(struct rdb_output *output, const struct moved_key *key, struct collection *it,
                      int64_t clock_offset_ms)
{
    const bool has_times = collection_has_times(it), is_for_valkey = output->version == RDB_VERSION_OF_VALKEY;
    const uint64_t first_ms =
        has_times
            ? stream_shift_time(field_times_read_root(collection_value(it).bytes).first_ms, clock_offset_ms)
            : 0;
    struct byte_buffer head = {0};
    struct collection_walk walk;
    if (has_times && output->version < VERSION_OF_FIELD_TIMES) {
        MOVE_FAIL(output->move,
                  "the hash %s has fields that expire. That needs --for redis-7.4 or --for valkey-9.",
                  QUOTED(key->name));
    }
    if (has_times && !is_for_valkey) {
        rdb_collection_write_timed_head(&head, first_ms, collection_count(it));
    } else {
        rdb_collection_write_head(&head, it->type, collection_count(it));
    }
    begin_key(output, key, has_times && is_for_valkey ? RDB_FORM_OF_VALKEY_HASH : head.bytes[0]);
    byte_buffer_append(&output->bytes, head.bytes + 1, head.end - 1);
    byte_buffer_deinit(&head);
    collection_walk_begin(&walk, it, 0, false);
    for (struct item item; collection_walk_next(&walk, &item); drain(output, BUFFER_BYTES)) {
        const uint64_t moment_ms =
            has_times ? stream_shift_time(field_times_get(it, item.a), clock_offset_ms) : 0;
        if (has_times && !is_for_valkey) {
            rdb_collection_write_moment(&output->bytes, first_ms, moment_ms);
        }
        rdb_collection_write_item(&output->bytes, it, &item);
        if (has_times && is_for_valkey) {
            add_u64(output, moment_ms == 0 ? UINT64_MAX : moment_ms);
        }
    }
}

void rdb_output_collection(struct rdb_output *output, const struct moved_key *key, struct collection *it,
                           int64_t clock_offset_ms)
{
    if (value_type(it->type)->module != NULL) {
        add_module_value(output, key, (enum map_value_type)it->type, NULL, it);
    } else {
        (it->type == COLLECTION_STREAM ? add_stream : add_items)(output, key, it, clock_offset_ms);
    }
    if (collection_is_damaged(it)) {
        MOVE_FAIL(output->move, "the key %s is damaged", QUOTED(key->name));
    }
}

void rdb_output_finish(struct rdb_output *output)
{
    add_byte(output, RDB_OPCODE_END);
    drain(output, 0);
    add_u64(output, output->checksum);
    drain(output, 0);
    require(output, fflush(output->file) == 0 && fsync(fileno(output->file)) == 0 &&
                        rename(output->part_path, output->move->argument) == 0);
    output->move->undo = NULL;
    require(output, fsync(open(dirname(output->part_path), O_RDONLY | O_CLOEXEC)) == 0);
}
