/* pops_first.c: see pops_first.h. */
#include "pops_first.h"

#include "blocking.h"
#include "minimum.h"

bool pops_go_first(struct replica *replica, const struct replica_client *client, const struct slot *read,
                   uint64_t known_index)
{
    uint64_t *reads_ms = &replica->sessions->blocking->reads_ms;
    const uint64_t ends_ms = read->read_begun_ms + blocking_turn_ms(replica);
    if (replica->now_ms >= ends_ms) {
        return false;
    }
    *reads_ms = *reads_ms == 0 ? ends_ms : min_u64(*reads_ms, ends_ms);
    if (transaction_is(read->command) || !command_has_keys(read->command)) {
        return read->ends_watch && known_index >= replica->sessions->blocking->turns_index;
    }
    const struct argument_list *sent = client_decode(replica, read->command, read->encoded);
    const uint8_t database = client->info.selection.database;
    uint32_t key = 0;
    do {
        key = command_next_key(read->command, sent->items, sent->count, key);
    } while (key != 0 &&
             waiting_lines_of_key(&replica->sessions->blocking->lines, database, &sent->items[key]) == NULL &&
             *blocking_moves_to(replica, &sent->items[key]) == 0);
    return key != 0;
}
