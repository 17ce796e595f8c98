/* rdb_json.c: the type of JSON documents. The content (rdb_module_type.h) is their compact text.
 *
 * The RDB form has one string: the text in version 3, which all servers read, and CBOR in version 4.
 */
#include "json_number.h"
#include "json_parse.h"
#include "json_pieces.h"
#include "json_string.h"
#include "minimum.h"
#include "rdb_cbor.h"
#include "rdb_module_type.h"
#include "storage_hash.h"

#include <stdlib.h>

enum { VERSION_OF_TEXT = 3, VERSION_OF_CBOR };

static const char *read_document(struct storage_reader *reader, unsigned version, size_t bytes_max,
                                 struct byte_buffer *content)
{
    enum { CBOR_PER_BYTE = 4 }; /* a digit and its comma may take 8 bytes */
    const size_t text_max = min_u64(bytes_max, JSON_BYTES_MAX);
    const bool is_cbor = version == VERSION_OF_CBOR;
    struct json_work work = json_work_begin(reader->pace, 2 * (uint64_t)bytes_max);
    struct byte_buffer text = {0}, cbor = {0};
    const char *refusal =
        is_cbor ? rdb_module_read_string(reader, min_u64(bytes_max, CBOR_PER_BYTE * text_max), &cbor)
                : rdb_module_read_string(reader, text_max, &text);
    const bool has_text =
        refusal == NULL && (!is_cbor || rdb_cbor_to_text(&work, argument_of_buffer(&cbor), text_max, &text));
    byte_buffer_deinit(&cbor);
    if (refusal == NULL && !(has_text && json_parse(&work, argument_of_buffer(&text), content, NULL))) {
        refusal = work.error == JSON_ERROR_MEMORY || work.done > JSON_WORK_MAX ? RDB_MODULE_TOO_LONG
                  : strcmp(work.error, JSON_ERROR_TOO_DEEP) == 0 ? "is a JSON document of over 127 levels"
                                                                 : "is not valid JSON in UTF-8";
    }
    byte_buffer_deinit(&text);
    return refusal == RDB_MODULE_TOO_LONG && !has_text && text_max == JSON_BYTES_MAX
               ? "is a JSON document of over 64 MiB"
               : refusal;
}

/* The first walk finds the size. */
static void write_document(const struct rdb_module_writing *writing)
{
    uint64_t size = 0;
    for (int round = 0; round < 2; round++) {
        struct collection_walk walk;
        if (round > 0) {
            rdb_module_write_string_head(writing->to, size);
        }
        collection_walk_begin(&walk, writing->collection, 0, false);
        collection_walk_pass(&walk, collection_count(writing->collection));
        for (struct item piece; writing->goes_on(writing->context) && collection_walk_next(&walk, &piece);) {
            size += piece.a.size;
            byte_buffer_append(writing->to, piece.a.bytes, round > 0 ? piece.a.size : 0);
        }
    }
}

static void split_document(struct argument content, rdb_chunk_visit *visit, void *context)
{
    visit(context, "$", content);
}

/* ---- the digest: a sum over all values with their paths, so the order of members does not count ---- */

struct placed_double {
    uint64_t path;
    double value;
};

static int compare_paths(const void *left, const void *right)
{
    const struct placed_double *one = left, *other = right;
    return (one->path > other->path) - (one->path < other->path);
}

/* A scalar, or the bracket that opens a container. */
static struct argument take_token(const uint8_t **from, const uint8_t *end)
{
    const uint8_t *const first = *from, *at = first + 1;
    if (*first == '"') {
        while (*(at = json_string_find_stop(at, end)) == '\\') {
            at += 2;
        }
        at++;
    }
    while (strchr("\"[{", *first) == NULL && at < end && strchr(",]}", *at) == NULL) {
        at++;
    }
    *from = at;
    return (struct argument){first, (size_t)(at - first)};
}

static uint64_t digest_value(const uint8_t **at, const uint8_t *end, uint64_t path,
                             struct byte_buffer *doubles)
{
    const struct argument token = take_token(at, end);
    const uint8_t first = token.bytes[0];
    if (first == '-' || (first >= '0' && first <= '9')) {
        const struct json_number number = json_number_read(token);
        if (number.kind == JSON_DOUBLE) {
            byte_buffer_append(doubles, &(struct placed_double){path, number.real},
                               sizeof(struct placed_double));
            return storage_hash_chain(path, ".", 1);
        }
    }
    uint64_t sum = storage_hash_chain(path, token.bytes, token.size);
    if (first != '[' && first != '{') {
        return sum;
    }
    for (uint64_t index = 0; **at != ']' && **at != '}'; index++) {
        *at += index > 0; /* the comma */
        const struct argument step =
            first == '{' ? take_token(at, end) : (struct argument){(uint8_t *)&index, sizeof index};
        *at += first == '{'; /* the colon */
        sum += digest_value(at, end, storage_hash_chain(path, step.bytes, step.size), doubles);
    }
    ++*at;
    return sum;
}

static uint64_t digest_document(struct argument content, struct byte_buffer *doubles)
{
    struct byte_buffer found = {0};
    const uint64_t sum = digest_value(&content.bytes, content.bytes + content.size, 0, &found);
    struct placed_double *placed = (void *)found.bytes;
    const size_t count = byte_buffer_size(&found) / sizeof *placed;
    if (count > 0) {
        qsort(placed, count, sizeof *placed, compare_paths);
    }
    for (size_t i = 0; i < count; i++) {
        byte_buffer_append(doubles, &placed[i].value, sizeof(double));
    }
    byte_buffer_deinit(&found);
    return sum;
}

static const struct rdb_module_type JSON_MODULE = {
    .version = VERSION_OF_TEXT,
    .version_max = VERSION_OF_CBOR,
    .is_in_valkey = true,
    .read = read_document,
    .fill = json_pieces_fill,
    .write = write_document,
    .split = split_document,
    .digest = digest_document,
};

const struct value_type JSON_TYPE = {
    .name = "ReJSON-RL",
    .length_command = "JSON.DEBUG",
    .length_subcommand = "MEMORY",
    .unit = "byte",
    .add_command = "JSON.SET",
    .order = TREE_BY_POSITION,
    .event_letter = 'd',
    .module = &JSON_MODULE,
};
