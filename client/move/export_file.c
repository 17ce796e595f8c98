/* export_file.c: kvcli export FILE. It reads a backup, from a file or from the cluster.
 *
 * Short strings and small collections are written at once. The nodes of trees come after all keys, so roots
 * and nodes wait in temporary files. Nodes arrive sorted, so a binary search finds them.
 */
#include "allocate.h"
#include "backup_file.h"
#include "command_codec.h"
#include "field_times.h"
#include "import_state.h"
#include "map_node_record.h"
#include "map_stream.h"
#include "move_tasks.h"
#include "rdb_output.h"
#include "scratch_file.h"
#include "script_row.h"
#include "server_error.h"

#include <stdlib.h>

/* A temporary file that is written, and then mapped. */
struct pile {
    int fd;
    struct byte_buffer last;
    struct argument all; /* only its size, until it is mapped */
};

struct node_place {
    struct map_node_key key;
    uint64_t at, size;
};

/* A root waits as its part of the map, and an item with its name and record. */
enum { ROOT_PART_BYTES = 1 };

struct exporter {
    struct move *move;
    struct rdb_output output;
    struct map_stream *stream;
    struct pile roots, nodes, places;
};

static void pile_add(struct move *move, struct pile *pile, const void *bytes, size_t size)
{
    byte_buffer_append(&pile->last, bytes, size);
    pile->all.size += size;
    if (byte_buffer_size(&pile->last) > 1 << 20) {
        scratch_file_append(move, pile->fd, argument_of_buffer(&pile->last));
        bytes_clear(&pile->last);
        move_show(move, "exporting", "Reading large collections: %s", SIZE_TEXT(pile->all.size));
    }
}

static void pile_map(struct move *move, struct pile *pile)
{
    scratch_file_append(move, pile->fd, argument_of_buffer(&pile->last));
    pile->all = scratch_file_map(move, pile->fd);
}

static int compare_places(const void *key, const void *place)
{
    return memcmp(key, place, MAP_NODE_KEY_BYTES);
}

/* The map is the exporter, and the database is a part. */
static bool get_node(struct map *map, unsigned part, struct map_tree tree, uint64_t number,
                     struct map_node *node)
{
    const struct exporter *exporter = (const void *)map;
    const struct argument places = exporter->places.all;
    const struct map_node_key key = map_node_make_key(part, tree, number);
    const struct node_place *place =
        bsearch(&key, places.bytes, places.size / sizeof *place, sizeof *place, compare_places);
    if (place != NULL) {
        *node = (struct map_node){.bytes = exporter->nodes.all.bytes + place->at, .size = place->size};
    }
    return place != NULL;
}

static void report_loss(struct map *map)
{
    const struct exporter *exporter = (const void *)map;
    MOVE_FAIL(exporter->move, "a piece of a large value is missing");
}

static struct map_row row_of(const struct exporter *exporter, enum map_row_kind kind)
{
    struct storage_error error;
    struct map_row row = {0};
    size_t size;
    const uint8_t *record = map_stream_get_row(exporter->stream, kind, &size);
    if (size > 0 && map_row_decode(record, size, "the backup", kind, &row, &error) != STORAGE_OK) {
        MOVE_FAIL(exporter->move, "%s", error.text);
    }
    return row;
}

/* Expired keys and fields are written too. Whoever loads the file drops them. */
static void write_key(struct exporter *exporter, unsigned part, struct argument name, struct argument stored)
{
    static const struct map_node_calls CALLS = {.get = get_node, .report_loss = report_loss};
    const struct map_meta *meta = map_stream_get_meta(exporter->stream);
    struct map_record record;
    struct map_value *value = &record.value;
    struct map_key found;
    if (!map_record_decode(stored.bytes, stored.size, &record) ||
        !map_record_get_key(name.bytes, name.size, value, &found)) {
        MOVE_FAIL(exporter->move, "the record %s is damaged", QUOTED(name));
    }
    const uint64_t expiry_ms = field_times_are_in(value->has_nodes, value->size)
                                   ? field_times_read_root(value->bytes).key_ms
                                   : value->expiry_ms;
    const struct moved_key key = {.database = map_stream_get_database(exporter->stream, part),
                                  .name = {found.bytes, found.size},
                                  .expiry_ms = (expiry_ms & MAP_EXPIRY_IS_WALL_CLOCK) != 0
                                                   ? expiry_ms & ~MAP_EXPIRY_IS_WALL_CLOCK
                                                   : stream_shift_time(expiry_ms, meta->clock_offset_ms)};
    if (value->type == MAP_VALUE_ANSWER || value->type == MAP_VALUE_UPLOAD ||
        move_skips(exporter->move, key.name)) {
        return;
    }
    const struct tree_home home = {.calls = &CALLS,
                                   .map = (void *)exporter,
                                   .database = part,
                                   .hash_seed = meta->hash_seed,
                                   .sizes = COLLECTION_SIZES,
                                   .is_read_only = true};
    if (!map_type_is_collection(value->type)) {
        const struct pieces text = value->has_nodes
                                       ? pieces_read_root(&home, value->bytes)
                                       : pieces_of_bytes((struct argument){value->bytes, value->size});
        rdb_output_bytes(&exporter->output, &key, value->type, &text);
        return;
    }
    struct collection it;
    collection_open(&it, &home, (enum collection_type)value->type,
                    &(struct collection_value){value->has_nodes, value->bytes, value->size});
    rdb_output_collection(&exporter->output, &key, &it, meta->clock_offset_ms);
    collection_close(&it);
}

static enum storage_status on_record(void *context, const struct map_stream_record *record,
                                     struct storage_error *error)
{
    struct exporter *exporter = context;
    const struct item item = {{record->name, record->name_size}, {record->bytes, record->size}};
    (void)error;
    if (record->is_node) {
        struct node_place place = {.at = exporter->nodes.all.size,
                                   .size = record->size - MAP_NODE_HEAD_BYTES};
        memcpy(place.key.bytes, record->name, MAP_NODE_KEY_BYTES);
        pile_add(exporter->move, &exporter->places, &place, sizeof place);
        pile_add(exporter->move, &exporter->nodes, record->bytes + MAP_NODE_HEAD_BYTES, place.size);
    } else if (record->decoded.value.has_nodes) {
        struct byte_buffer root = {0};
        byte_buffer_append(&root, &(uint8_t){(uint8_t)record->part}, ROOT_PART_BYTES);
        node_append_item(&root, &item);
        pile_add(exporter->move, &exporter->roots, root.bytes, root.end);
        byte_buffer_deinit(&root);
    } else {
        write_key(exporter, record->part, item.a, item.b);
    }
    return STORAGE_OK;
}

static void write_trees(struct exporter *exporter)
{
    pile_map(exporter->move, &exporter->roots);
    pile_map(exporter->move, &exporter->nodes);
    pile_map(exporter->move, &exporter->places);
    const uint8_t *const end = exporter->roots.all.bytes + exporter->roots.all.size;
    struct node_item read;
    for (const uint8_t *at = exporter->roots.all.bytes;
         at < end && node_read_item(at + ROOT_PART_BYTES, end, &read); at = read.end) {
        write_key(exporter, *at, read.item.a, read.item.b);
    }
}

/* The row is a history of changes. */
static void write_libraries(struct exporter *exporter)
{
    const struct map_row row = row_of(exporter, MAP_ROW_SCRIPTS);
    struct argument_list words = {0};
    struct item *libraries = NULL; /* name and code */
    uint32_t count = 0, capacity = 0;
    uint16_t step;
    for (size_t at = 0, size;
         at < row.size && (size = command_codec_read(row.bytes + at, row.size - at, &step, &words)) > 0;
         at += size) {
        const bool puts = step == SCRIPT_CHANGE_PUT_LIBRARY && words.count > 2;
        const bool removes = puts || (step == SCRIPT_CHANGE_REMOVE_LIBRARY && words.count > 1);
        count = step == SCRIPT_CHANGE_CLEAR_LIBRARIES ? 0 : count;
        for (uint32_t i = 0; removes && i < count; i++) {
            if (argument_compare(libraries[i].a, words.items[1]) == 0) {
                libraries[i] = libraries[--count];
            }
        }
        if (puts) {
            libraries = allocate_reserve(libraries, &capacity, count + 1, sizeof *libraries);
            libraries[count++] = (struct item){words.items[1], words.items[2]};
        }
        words.count = 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        rdb_output_library(&exporter->output, libraries[i].b);
    }
    argument_list_deinit(&words);
    free(libraries);
}

static enum storage_status on_chunk(void *stream, const uint8_t *chunk, size_t size,
                                    struct storage_error *error)
{
    return map_stream_add(stream, chunk, size, error);
}

/* The replies are listed in server/runtime/bus/stream_backup.c. */
static enum storage_status read_cluster(struct exporter *exporter, struct wire *kvd,
                                        struct storage_error *error)
{
    enum { BEGIN_MS_MAX = 300000 };
    enum storage_status status = STORAGE_OK;
    (void)wire_ask_kvd(kvd, "DBSIZE");
    kvd->timeout_ms = BEGIN_MS_MAX;
    const struct answer *answer = wire_ask(kvd, "RAFT BACKUP %d", BACKUP_VERSION_KNOWN);
    if (server_error_begins(answer, "ERR wrong number of arguments")) { /* a node of 0.4.0 takes no version */
        answer = wire_ask(kvd, "RAFT BACKUP");
    }
    if (answer_failed(answer)) {
        MOVE_FAIL(exporter->move, "the export cannot begin: %s", answer->text);
    }
    for (bool is_head = true; status == STORAGE_OK && wire_take(kvd)->type != ANSWER_STATUS;
         is_head = false) {
        const struct argument piece = answer_bytes(answer_at(&kvd->answer, 1));
        if (answer_failed(&kvd->answer)) {
            MOVE_FAIL(exporter->move, "the export broke off: %s", kvd->answer.text);
        }
        if (!is_head && !map_stream_is_complete(exporter->stream)) {
            status = map_stream_add(exporter->stream, piece.bytes, piece.size, error);
        }
    }
    return status;
}

void export_to_file(struct move *move, struct wire *kvd)
{
    enum { REDIS_DATABASES = 16 };
    struct exporter exporter = {.move = move,
                                .roots.fd = scratch_file_open(move),
                                .nodes.fd = scratch_file_open(move),
                                .places.fd = scratch_file_open(move)};
    struct storage_error error = {"the backup is incomplete"};
    struct backup_head head;
    rdb_output_open(&exporter.output, move);
    exporter.stream = map_stream_create(on_record, &exporter);
    const struct backup_reading reading = {.take_chunk = on_chunk, .context = exporter.stream};
    const enum storage_status status =
        move_has(move, OPTION_BACKUP)
            ? backup_file_read(move_option(move, OPTION_BACKUP), &reading, &head, &error)
            : read_cluster(&exporter, kvd, &error);
    if (status != STORAGE_OK || !map_stream_is_complete(exporter.stream)) {
        MOVE_FAIL(move, "%s", error.text);
    }
    const struct map_row imports = row_of(&exporter, MAP_ROW_IMPORT);
    if (imports.size > 0 && imports.bytes[0] != IMPORT_CLOSED) {
        move_say(move, "warning", "An import is open, so keys may be missing or incomplete.");
    }
    write_trees(&exporter);
    write_libraries(&exporter);
    rdb_output_finish(&exporter.output);
    if (exporter.output.database_max >= REDIS_DATABASES) {
        move_say(move, "warning", "To load this file, Redis needs the setting: databases %lu",
                 exporter.output.database_max + 1);
    }
    move_end(move, EXIT_CODE_OK, "Wrote %s: %lu keys, %s.", move->argument, exporter.output.keys_count,
             SIZE_TEXT(exporter.output.size));
}
