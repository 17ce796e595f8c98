/* entry_times.c: see entry_times.h. */
#include "entry_times.h"

#include "command_codec.h"
#include "entry_codec.h"
#include "storage_bytes.h"

uint64_t entry_times_find(const struct entry_times *times, const struct archive_entry *entry)
{
    struct entry_header header;
    const bool has_log_time = entry->time_ms != 0 &&
                              entry_codec_read_header(entry->bytes, entry->size, &header) &&
                              (header.clock_ms & ENTRY_CLOCK_IS_LOG_TIME) != 0;
    return has_log_time && times->has_offset ? (header.clock_ms & ~ENTRY_CLOCK_IS_LOG_TIME) + times->offset_ms
                                             : entry->time_ms;
}

void entry_times_note(struct entry_times *times, const struct archive_entry *entry)
{
    struct entry_header header;
    struct argument_list arguments = {0};
    uint16_t opcode;
    if (entry->time_ms == 0 || !entry_codec_read_header(entry->bytes, entry->size, &header)) {
        return;
    }
    if ((header.clock_ms & ENTRY_CLOCK_IS_LOG_TIME) != 0) {
        *times = (struct entry_times){true, entry->time_ms - (header.clock_ms & ~ENTRY_CLOCK_IS_LOG_TIME)};
    }
    for (size_t at = ENTRY_HEADER_BYTES, taken;
         at < entry->size &&
         (taken = command_codec_read(entry->bytes + at, entry->size - at, &opcode, &arguments)) > 0;
         at += taken) {
        if (opcode == ENTRY_TIMES_OPCODE_CLOCK && arguments.count == 2 &&
            arguments.items[1].size == sizeof(uint64_t)) {
            *times = (struct entry_times){true, storage_get_u64(arguments.items[1].bytes)};
        }
        arguments.count = 0;
    }
    argument_list_deinit(&arguments);
}
