/* cold_reads.c: reads whose pages are not in memory.
 *
 * Such a read holds up nobody. It runs without waiting and notes the pages that it misses (map_pages.h). Its
 * reply is thrown away. When the disk has read the pages, it runs again, on the map as it is then. Each try
 * may ask for as much as all before it, so a large read needs few tries.
 *
 * That cannot work if the first pages have left memory when the last ones come, or if each page only leads to
 * the next. Then the read locks the map and waits for its pages one by one (locked_read.h). So does a
 * transaction with a command that must not run twice.
 */
#include "cold_reads.h"

#include "allocate.h"
#include "client.h"
#include "command_preload.h"
#include "locked_read.h"
#include "long_reads.h"
#include "map_pace.h"
#include "page_reads.h"
#include "replica_state.h"
#include "statistics.h"
#include "transaction_walk.h"

#include <stdlib.h>

enum {
    TRIES_MAX = 64,
    READ_PER_REQUEST_MEMORY = 2, /* what is read for all tries should fit into the page cache */
};

struct cold_read {
    struct page_wait wait;
    uint64_t draws;      /* of its first try */
    uint64_t read_bytes; /* for all tries */
    uint32_t tries_count;
    bool needs_lock, needs_view;
};

/* The requests behind it would miss their pages one after the other. */
static void preload_pipeline(struct replica *replica, const struct reader *reader)
{
    const struct replica_client *client = reader->client;
    bool takes_more = true;
    for (uint64_t n = reader->slot + 1;
         takes_more && n < client->end_slot && n < reader->slot + COMMAND_PRELOAD_STEP; n++) {
        const struct slot *slot = client_slot(client, n);
        if ((slot->state == SLOT_READING || slot->state == SLOT_SCRIPT) &&
            (slot->command->flags & COMMAND_READ) != 0) {
            const struct argument_list *arguments = client_decode(replica, slot->command, slot->encoded);
            const struct command_call call = {slot->command, arguments->items, arguments->count,
                                              client->info.selection.database};
            takes_more = command_preload(replica->map, &call);
        }
    }
}

static struct cold_read *cold_of(struct reader *reader)
{
    if (reader->cold == NULL) {
        reader->cold = allocate_zeroed(1, sizeof *reader->cold);
    }
    return reader->cold;
}

static void wait_for_pages(struct replica *replica, struct cold_read *cold, struct page_list *missing)
{
    cold->read_bytes += missing->bytes;
    cold->tries_count++;
    cold->needs_lock = cold->tries_count >= TRIES_MAX ||
                       cold->read_bytes > READ_PER_REQUEST_MEMORY * replica_request_bytes_max(replica);
    page_wait_begin(replica, &cold->wait, missing);
}

static bool try_on_view(struct replica *replica, struct reader *reader, struct read_run *run)
{
    if (!long_reads_have_room(replica)) {
        read_run_undo(run);
        cold_of(reader)->needs_view = true;
        return false;
    }
    long_reads_take_over(replica, run);
    return true;
}

static bool try_without_lock(struct replica *replica, struct reader *reader,
                             const struct argument_list *arguments)
{
    const struct cold_read *cold = reader->cold;
    struct read_run run;
    struct map_task task = {.bytes_max = PAGE_WAIT_BYTES, .is_quick = reader->client->wait == NULL};
    if (!read_run_begin(replica, &run, *reader, arguments,
                        client_reply_target(reader->client, reader->slot))) {
        return true;
    }
    if (cold != NULL) {
        const uint64_t bytes_max = replica_request_bytes_max(replica) / 2;
        run.draws = cold->draws;
        task.checks_all = true;
        task.bytes_max += cold->read_bytes < bytes_max ? cold->read_bytes : bytes_max;
    }
    const uint64_t draws = run.draws;
    (void)map_set_task(replica->map, &task);
    statistics_run(replica, &run.context, &reader->client->info);
    if (replica_fails_task(replica, &task)) {
        read_run_undo(&run);
        (void)map_set_task(replica->map, NULL);
        page_list_deinit(&task.missing);
        client_answer_error(replica, reader->client, reader->slot, REPLICA_DAMAGED_ERROR);
        return true;
    }
    if (task.stop == TASK_MISSED_PAGE) {
        read_run_undo(&run);
        preload_pipeline(replica, reader);
        (void)map_set_task(replica->map, NULL);
        cold_of(reader)->draws = draws;
        wait_for_pages(replica, reader->cold, &task.missing);
        return false;
    }
    (void)map_set_task(replica->map, NULL);
    page_list_deinit(&task.missing); /* it has asked for more than it needed */
    if (task.stop == TASK_TOO_LONG) {
        return try_on_view(replica, reader, &run);
    }
    read_run_end(replica, &run);
    return true;
}

bool cold_reads_try(struct replica *replica, struct reader *reader)
{
    const struct slot *slot = client_slot(reader->client, reader->slot);
    const struct argument_list *arguments = client_decode(replica, slot->command, slot->encoded);
    if ((reader->cold == NULL || !reader->cold->needs_lock) &&
        !(transaction_is(slot->command) && transaction_has_local_command(&(struct command_call){
                                               slot->command, arguments->items, arguments->count, 0}))) {
        return try_without_lock(replica, reader, arguments);
    }
    if (!locked_read_may_begin(replica)) {
        cold_of(reader)->needs_lock = true;
        return false;
    }
    locked_read_begin(replica, *reader,
                      reader->cold != NULL && reader->cold->tries_count > 0 ? &reader->cold->draws : NULL);
    return true;
}

bool cold_reads_wait(const struct replica *replica, const struct reader *reader)
{
    return !page_wait_is_over(replica, &reader->cold->wait) ||
           (reader->cold->needs_view && !long_reads_have_room(replica)) ||
           (reader->cold->needs_lock && !locked_read_may_begin(replica));
}

void cold_reads_forget(struct replica *replica, struct reader *reader)
{
    if (reader->cold != NULL) {
        page_wait_deinit(replica, &reader->cold->wait);
        free(reader->cold);
        reader->cold = NULL;
    }
}
