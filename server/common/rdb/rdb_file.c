/* rdb_file.c: see rdb_file.h. */
#include "rdb_file.h"

#include "minimum.h"
#include "number_parse.h"
#include "rdb_string.h"

enum {
    OPCODE_MIN = 224, /* opcodes count down from 255, and types up from 0 */
    OPCODE_SLOT_SIZES = 244,
    OPCODE_EARLY_FUNCTION = 246,
    OPCODE_MODULE_DATA = 247,
    OPCODE_IDLE_TIME = 248,
    OPCODE_FREQUENCY = 249,
    OPCODE_AUX = 250,
    OPCODE_SIZES = 251,
    OPCODE_EXPIRY_SECONDS = 253,
    VERSION_OF_CHECKSUMS = 5,
    VERSION_OF_REDIS_MAX = 14,
};

bool rdb_file_open(struct rdb_file *file, struct argument bytes)
{
    *file = (struct rdb_file){.reader = storage_reader_init(bytes.bytes, bytes.size)};
    const uint8_t *head = storage_read_bytes(&file->reader, RDB_FILE_HEAD_BYTES);
    uint64_t version = 0;
    if (head == NULL) {
        return false;
    }
    file->is_of_valkey = head[0] == 'V';
    const struct argument name = argument_of_text(file->is_of_valkey ? "VALKEY" : "REDIS");
    const bool is_one = memcmp(head, name.bytes, name.size) == 0 &&
                        number_parse_uint64(head + name.size, RDB_FILE_HEAD_BYTES - name.size, &version);
    file->version = (unsigned)version;
    return is_one && version > 0;
}

void rdb_file_close(struct rdb_file *file)
{
    byte_buffer_deinit(&file->room);
}

bool rdb_file_is_newer(const struct rdb_file *file)
{
    return file->version > (file->is_of_valkey ? (unsigned)RDB_VERSION_OF_VALKEY : VERSION_OF_REDIS_MAX);
}

static uint64_t read_length(struct rdb_file *file)
{
    uint64_t length;
    if (!rdb_length_read(&file->reader, &length)) {
        file->reader.failed = true;
    }
    return length;
}

static struct argument read_text(struct rdb_file *file)
{
    if (!rdb_string_view(&file->reader, &file->room, &file->text)) {
        file->reader.failed = true;
    }
    return file->text;
}

/* True: it is a script. */
static bool read_aux(struct rdb_file *file)
{
    const bool is_script = argument_compare(read_text(file), argument_of_text("lua")) == 0;
    const bool is_database = argument_compare(file->text, argument_of_text("repl-stream-db")) == 0;
    const bool tells_base = argument_compare(file->text, argument_of_text("aof-base")) == 0;
    const bool names_valkey = argument_compare(file->text, argument_of_text("valkey-ver")) == 0;
    const bool tells_version =
        names_valkey || argument_compare(file->text, argument_of_text("redis-ver")) == 0;
    const struct argument value = read_text(file);
    const uint8_t *point = tells_version ? memchr(value.bytes, '.', value.size) : NULL;
    if (point != NULL) {
        (void)number_parse_uint64(value.bytes, (size_t)(point - value.bytes), &file->major_version);
    }
    file->is_by_valkey |= names_valkey;
    file->is_base |= tells_base && argument_compare(value, argument_of_text("1")) == 0;
    if (is_database) {
        (void)number_parse_uint64(value.bytes, value.size, &file->stream_database);
    }
    return is_script;
}

/* Of the release candidates of Redis 7.0: name, engine, perhaps a description, and code without a header. */
static void read_early_function(struct rdb_file *file)
{
    static const char HEADER[] = "#!lua name=";
    struct byte_buffer code = {0};
    byte_buffer_append(&code, HEADER, sizeof HEADER - 1);
    (void)read_text(file);
    byte_buffer_append(&code, file->text.bytes, file->text.size);
    byte_buffer_append(&code, "\n", 1);
    (void)read_text(file);
    if (read_length(file) != 0) {
        (void)read_text(file);
    }
    (void)read_text(file);
    byte_buffer_append(&code, file->text.bytes, file->text.size);
    byte_buffer_deinit(&file->room);
    file->room = code;
    file->text = (struct argument){byte_buffer_front(&code), byte_buffer_size(&code)};
}

/* What only tells of the keys that follow. False: it is something else. */
static bool read_note(struct rdb_file *file, uint8_t opcode)
{
    const int lengths = opcode == OPCODE_SLOT_SIZES ? 3
                        : opcode == OPCODE_SIZES    ? 2
                                                    : opcode == OPCODE_IDLE_TIME;
    for (int i = 0; i < lengths; i++) {
        (void)read_length(file);
    }
    if (opcode == RDB_OPCODE_EXPIRY) {
        const int64_t ms = (int64_t)storage_read_u64(&file->reader);
        file->expiry_ms = ms == -1 ? 0 : ms < 1 ? 1 : (uint64_t)ms;
    } else if (opcode == OPCODE_EXPIRY_SECONDS) {
        file->expiry_ms = max_u64(storage_read_u32(&file->reader) * UINT64_C(1000), 1);
    } else if (opcode == RDB_OPCODE_SELECT) {
        file->database = read_length(file);
    } else if (opcode == OPCODE_FREQUENCY) {
        (void)storage_read_bytes(&file->reader, 1);
    } else {
        return lengths > 0;
    }
    return true;
}

static void read_module_data(struct rdb_file *file)
{
    file->module = rdb_module_read_id(&file->reader);
    struct storage_reader fields = file->reader;
    (void)rdb_module_read_integer(&fields); /* whether it was written before the keys */
    file->module_count = rdb_module_read_integer(&fields);
    (void)rdb_module_skip_fields(&file->reader);
}

static enum rdb_record read_record(struct rdb_file *file, uint8_t opcode)
{
    switch (opcode) {
    case RDB_OPCODE_END:
        file->checksum = file->version >= VERSION_OF_CHECKSUMS ? storage_read_u64(&file->reader) : 0;
        return RDB_RECORD_END;
    case RDB_OPCODE_FUNCTION:
        (void)read_text(file);
        return RDB_RECORD_LIBRARY;
    case OPCODE_EARLY_FUNCTION:
        read_early_function(file);
        return RDB_RECORD_LIBRARY;
    case OPCODE_MODULE_DATA:
        read_module_data(file);
        return RDB_RECORD_MODULE_DATA;
    default:
        file->form = rdb_form_of(opcode, file->is_of_valkey ? RDB_VERSION_OF_VALKEY : 0);
        if (!rdb_value_is_known(file->form)) {
            struct storage_reader ahead = file->reader;
            if (opcode >= OPCODE_MIN || !rdb_string_view(&ahead, &file->room, &file->text)) {
                file->text = (struct argument){0};
            }
            return RDB_RECORD_UNKNOWN;
        }
        (void)read_text(file);
        return RDB_RECORD_KEY;
    }
}

enum rdb_record rdb_file_next(struct rdb_file *file)
{
    file->expiry_ms = 0;
    for (const uint8_t *opcode;
         !file->reader.failed && (opcode = storage_read_bytes(&file->reader, 1)) != NULL;) {
        if (*opcode == OPCODE_AUX ? read_aux(file) : !read_note(file, *opcode)) {
            const enum rdb_record record =
                *opcode == OPCODE_AUX ? RDB_RECORD_SCRIPT : read_record(file, *opcode);
            return file->reader.failed ? RDB_RECORD_MALFORMED : record;
        }
    }
    return RDB_RECORD_MALFORMED;
}

/* Commands may follow the end, so each byte that could be the end is tried. */
enum rdb_file_soundness rdb_file_check_sum(const struct rdb_file *file)
{
    enum { TAIL_BYTES = 1 + sizeof(uint64_t) };
    const uint8_t *const bytes = file->reader.bytes;
    const size_t size = file->reader.size;
    bool may_lack_sum = file->version < VERSION_OF_CHECKSUMS;
    uint64_t sum = 0;
    for (size_t at = 0, summed = 0; at + TAIL_BYTES <= size; at++) {
        const size_t end = at + TAIL_BYTES;
        if (bytes[at] != RDB_OPCODE_END || (end < size && bytes[end] != '*' && bytes[end] != '#' &&
                                            bytes[end] != '\r' && bytes[end] != '\n')) {
            continue;
        }
        const uint64_t stored = storage_get_u64(bytes + at + 1);
        sum = rdb_checksum_add(sum, bytes + summed, at + 1 - summed);
        summed = at + 1;
        if (stored != 0 && stored == sum) {
            return RDB_FILE_SOUND;
        }
        may_lack_sum |= stored == 0;
    }
    return may_lack_sum ? RDB_FILE_WITHOUT_SUM : RDB_FILE_DAMAGED;
}
