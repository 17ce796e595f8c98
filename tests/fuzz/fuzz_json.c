/* fuzz_json.c: any bytes as paths, values and a document (libFuzzer). Chance seldom makes a rich document, so
 * one that is refused is replaced by a sound one.
 *
 * Compact text stays as it is when it is parsed again. A path finds the same in small pieces as in the whole
 * text. Writes leave compact text in pieces of the right size. With damaged pieces, reads still end.
 */
#include "allocate.h"
#include "json_find.h"
#include "json_parse.h"
#include "json_places.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { PIECE_BYTES = 32, MEMORY_BYTES = 1 << 17, LEAF_BYTES_MAX = 1 << 20 };
enum { PATH, VALUE, DOCUMENT, OTHER_PATH, OTHER_VALUE, WORDS };
enum { SET, MSET, MERGE, DEL, DAMAGE, KINDS };

/* All fits into the key's record. fuzz_collections.c tries nodes. */
static const struct map_node_calls NO_CALLS = {0};
static const struct tree_home HOME = {.calls = &NO_CALLS,
                                      .sizes = {LEAF_BYTES_MAX, LEAF_BYTES_MAX, PIECE_BYTES, LEAF_BYTES_MAX}};
static const char SOUND[] =
    "{\"a\":{\"a\":[1,2.0,\"x\\u0001\\\\\\\"],\",[],{}],\"b\":{\"a\":null,\"c\":true}},"
    "\"b\":[{\"a\":1,\"b\":\"x\"},{\"b\":\"x\",\"a\":1.0},[[0,1],[0,1]],-1,false],\"\":\"\"}";

/* It meets its limits early. */
static struct json_work short_work(void)
{
    return (struct json_work){
        .memory_left = MEMORY_BYTES, .done = JSON_WORK_MAX - PACE_SLICE, .has_newer_rules = true};
}

static void check_compact(struct argument text)
{
    struct json_work work = json_work_begin(NULL, UINT64_MAX);
    struct byte_buffer again = {0};
    const bool is_taken = json_parse(&work, text, &again, NULL);
    assert(is_taken && argument_is_same(text, argument_of_buffer(&again)));
    byte_buffer_deinit(&again);
}

static struct json_matches find(struct json_document *document, struct argument text)
{
    struct json_matches matches = {0};
    struct json_path path;
    if (json_path_parse(&path, document->work, text)) {
        json_find(document, &path, true, &matches);
        assert(json_path_repeats(&path) > 0 || matches.count <= 1);
    }
    for (uint32_t i = 0; i < matches.count; i++) {
        (void)json_end(document, &matches.values[i]);
    }
    json_path_deinit(&path);
    return matches;
}

static void check_reads(struct collection *it, struct argument path)
{
    struct json_work work = short_work();
    struct json_document pieces, whole;
    struct byte_buffer text = {0};
    json_document_open(&pieces, &work, it);
    json_copy(&pieces, 0, json_end(&pieces, &(struct json_value){0}), &text);
    for (uint32_t i = 0; i < pieces.known; i++) {
        const uint32_t size = pieces.pieces[i].to - pieces.pieces[i].from;
        assert(size <= PIECE_BYTES && (size >= PIECE_BYTES / 4 || i + 1 == pieces.count));
    }
    if (work.error == NULL) {
        check_compact(argument_of_buffer(&text));
    }
    json_document_open_text(&whole, &work, argument_of_buffer(&text));
    const struct json_matches one = find(&pieces, path), other = find(&whole, path);
    assert(work.error != JSON_ERROR_STOPPED);
    assert(work.error != NULL ||
           (one.count == other.count &&
            (one.count == 0 || memcmp(one.values, other.values, one.count * sizeof *one.values) == 0)));
    free(one.values);
    free(other.values);
    json_document_close(&pieces);
    byte_buffer_deinit(&text);
}

static void change(struct collection *it, unsigned kind, const struct argument words[WORDS])
{
    struct json_work work = short_work();
    struct json_document document;
    struct json_edits edits = {.work = &work};
    struct json_places places = {.document = &document, .edits = &edits};
    json_document_open(&document, &work, it);
    if (kind == DEL || kind == DAMAGE) {
        struct json_matches matches = find(&document, words[PATH]);
        json_keep_outermost(&document, &matches);
        for (uint32_t i = 0; kind == DEL && i < matches.count && matches.values[i].depth > 0; i++) {
            json_edits_remove(&edits, &document, &matches.values[i]);
        }
        free(matches.values);
    } else {
        json_places_add(&places, words[PATH], words[VALUE], JSON_ALWAYS);
        if (kind == MSET) {
            json_places_add(&places, words[OTHER_PATH], words[OTHER_VALUE], JSON_ALWAYS);
        }
        json_places_finish(&places, kind == MERGE);
    }
    if (json_edits_check(&edits, &document) && edits.count > 0) {
        json_edits_apply(&edits, &document);
    }
    assert(kind == DAMAGE || (work.error != JSON_ERROR_STOPPED && collection_is_usable(it)));
    json_edits_deinit(&edits);
    json_document_close(&document);
}

/* data: the kind; then the words, with the byte 255 between them. For DAMAGE the value has pairs: where, and
 * the new byte. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_work work = short_work();
    struct argument words[WORDS];
    uint8_t *copies[WORDS] = {0}; /* of the exact size, for the sanitizer */
    struct byte_buffer text = {0};
    struct collection it;
    for (size_t i = 0, at = 1; i < WORDS; at += words[i++].size + 1) {
        words[i] = argument_of_text(i == PATH || i == OTHER_PATH ? "$..a" : SOUND);
        if (at < size) {
            const uint8_t *end = memchr(data + at, UINT8_MAX, size - at);
            words[i].size = end == NULL ? size - at : (size_t)(end - data) - at;
            words[i].bytes = copies[i] = memcpy(allocate(words[i].size), data + at, words[i].size);
        }
    }
    const unsigned kind = size == 0 ? SET : data[0] % KINDS;
    collection_open(&it, &HOME, COLLECTION_JSON, NULL);
    json_pieces_fill(&it, json_parse(&work, words[DOCUMENT], &text, NULL) ? argument_of_buffer(&text)
                                                                          : argument_of_text(SOUND));
    check_reads(&it, words[PATH]);
    for (size_t at = 0; kind == DAMAGE && at + 1 < words[VALUE].size; at += 2) {
        it.nodes.small_bytes.bytes[words[VALUE].bytes[at] % it.nodes.small.size] = words[VALUE].bytes[at + 1];
    }
    change(&it, kind, words);
    if (kind != DAMAGE) {
        check_reads(&it, argument_of_text("$..[-1]"));
    }
    collection_close(&it);
    byte_buffer_deinit(&text);
    for (size_t i = 0; i < WORDS; i++) {
        free(copies[i]);
    }
    return 0;
}
