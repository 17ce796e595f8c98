/* note_type.c: one more type of value, for test_new_type.py. A note is some bytes. Its row is in the
 * Makefile.
 */
#include "rdb_module_type.h"

static const char *read_note(struct storage_reader *reader, unsigned version, size_t bytes_max,
                             struct byte_buffer *content)
{
    (void)version;
    return rdb_module_read_string(reader, bytes_max, content);
}

static void write_note(const struct rdb_module_writing *writing)
{
    rdb_module_write_range(writing, 0, writing->bytes->size);
}

static const struct rdb_module_type FUNCTIONS = {.read = read_note, .write = write_note};

const struct value_type NOTE_TYPE = {.name = "test-note", .module = &FUNCTIONS};
