/* changed_users.c: see changed_users.h. */
#include "changed_users.h"

#include "access.h"
#include "batch.h"
#include "channels.h"
#include "checkpoint.h"
#include "forwarding.h"
#include "minimum.h"
#include "provisional_logins.h"
#include "replica_state.h"
#include "user_change.h"
#include "users_lease.h"

static void follow_row(struct access *access, const struct map_row *row)
{
    const bool goes_on = row->begun_index == access->mark.begun_index && row->size >= access->mark.size;
    const size_t known = goes_on ? access->mark.size : 0;
    struct byte_buffer change = {0};
    if (!goes_on) { /* at once, so that those who are there again stay logged in */
        user_change_clear(&change, 0);
    }
    byte_buffer_append(&change, row->bytes + known, row->size - known);
    const bool is_change =
        user_store_apply(&access->store, byte_buffer_front(&change), byte_buffer_size(&change));
    assert(is_change);
    byte_buffer_deinit(&change);
    access->mark = (struct bus_users_mark){.begun_index = row->begun_index, .size = row->size};
}

/* A node that starts knows the map on disk, until it has applied the rest of its log. It is not to let in
 * everybody meanwhile. */
static void ask_for_checkpoint(struct replica *replica)
{
    replica->checkpointing->urgent_index = map_get_meta(replica->map)->applied_index;
}

static void judge_all(struct replica *replica)
{
    const uint64_t gate = channels_announce_users(replica);
    replica->sessions->access->changed_index =
        replica->map == NULL ? 0 : map_get_meta(replica->map)->applied_index;
    provisional_logins_check_again(replica);
    FOR_EACH_CLIENT (client, replica) {
        if (client->access->has_changed_users) { /* it is answered when all members have heard of that */
            client_hold_replies(replica, client,
                                max_u64(gate, users_lease_await(replica, &replica->channels->relay)));
        }
        access_look(client);
        const bool is_elsewhere = client->kind == CLIENT_REMOTE; /* its own node closes it */
        if (!access_judge_anew(client) ||
            (client->access->account != NULL && client->access->account->is_removed && !is_elsewhere)) {
            access_close(client);
        }
    }
    batch_judge_anew(replica);
    forwarding_judge_anew(replica, false);
    CALL_FEATURES(note_users, replica);
    replica->has_other_users = true;
    replica_wake(replica);
}

void changed_users_follow(struct replica *replica)
{
    struct access *access = replica->sessions->access;
    const struct map_row row =
        replica->map == NULL ? (struct map_row){0} : map_get_row(replica->map, MAP_ROW_USERS);
    if (row.begun_index == access->mark.begun_index && row.size == access->mark.size) {
        return;
    }
    const bool was_open = access_is_open(access);
    follow_row(access, &row);
    if (was_open && !access_is_open(access)) {
        ask_for_checkpoint(replica);
    }
    judge_all(replica);
}

void changed_users_follow_password(struct replica *replica)
{
    ask_for_checkpoint(replica);
    judge_all(replica);
}
