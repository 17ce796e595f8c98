/* command_codec.h: a command as bytes: in a log entry, in a parked queue, among the reads that wait.
 *
 * Form (little-endian):
 *
 *   u32 bytes that follow | u16 opcode | u8 database | u8 mark size | u32 arguments | { u32 size | bytes }*
 *     | mark
 *
 * The command's name is not among the arguments: the opcode stands for it. Opcodes are on disk: see
 * command.h.
 */
#ifndef COMMAND_CODEC_H
#define COMMAND_CODEC_H

#include "lane_mark.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { COMMAND_CODEC_HEADER_BYTES = 12 };

/* Views of arguments; it grows with what is decoded into it. */
struct argument_list {
    struct argument *items;
    uint32_t count, capacity;
};

void argument_list_deinit(struct argument_list *list);

/* Bytes that command_codec_write() needs. `arguments` excludes the name. */
size_t command_codec_size(const struct argument *arguments, uint32_t count);
/* Writes exactly command_codec_size() bytes, for database 0. Arguments may lie in that memory, but not
 * before their new places. */
void command_codec_write(uint8_t *to, uint16_t opcode, const struct argument *arguments, uint32_t count);
/* The database that it is run on. */
void command_codec_set_database(uint8_t *encoded, uint8_t database);
uint8_t command_codec_database(const uint8_t *encoded);
/* Another argument at the end of a command that command_codec_write() has written. */
size_t command_codec_argument_size(const struct argument *argument);
void command_codec_add_argument(uint8_t *encoded, const struct argument *argument);
/* Reads one command from the front, and appends its arguments to the list: first an empty place for its name,
 * then views of the bytes. Returns its whole size; 0, and the list is as before, when the bytes are not a
 * command (cut short, lengths that do not add up). Everything is checked. */
size_t command_codec_read(const uint8_t *bytes, size_t size, uint16_t *opcode,
                          struct argument_list *arguments);
/* The whole size of one that this process wrote itself. */
size_t command_codec_whole_size(const uint8_t *encoded);
/* Of such a one, too. Empty if it has none. */
struct argument command_codec_first_argument(const uint8_t *encoded);

/* Adds a mark behind the last argument. There must be room for it. */
void command_codec_add_mark(uint8_t *encoded, const struct lane_mark *mark);
/* Of a command that was read or written. Zeros if it has none. */
struct lane_mark command_codec_mark(const uint8_t *encoded);
/* Its mark, if it has one, gets this flight unless it has a later one. */
void command_codec_raise_flight(uint8_t *encoded, uint64_t flight);

static inline size_t command_codec_mark_size(const struct lane_mark *mark)
{
    return mark == NULL || (mark->gateway == 0 && mark->flags == 0) ? 0 : sizeof *mark;
}

/* For several, back to back. The arguments are without the place for a name. */
void command_codec_append(struct byte_buffer *to, uint16_t opcode, const struct argument *arguments,
                          uint32_t count);
typedef bool command_codec_visit(void *context, uint16_t opcode, const struct argument *arguments,
                                 uint32_t count);
/* False: one is malformed, or `visit` has returned false. */
bool command_codec_visit_all(const uint8_t *bytes, size_t size, command_codec_visit *visit, void *context);

#endif
