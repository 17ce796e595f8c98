/* early_news.c: see early_news.h. */
#include "early_news.h"

#include "map.h"
#include "minimum.h"
#include "replica_state.h"
#include "storage_bytes.h"

enum { LATE_MS = 500 }; /* far less than a member waits before it closes its subscribers */

/* With no index, each member first hears what is applied. */
static void say(struct replica *replica, struct relay *relay, struct raft_entry_id id)
{
    uint8_t bytes[2 * sizeof(uint64_t)];
    storage_put_u64(bytes, id.index);
    storage_put_u64(bytes + sizeof(uint64_t), id.term);
    relay->changes++;
    for (uint32_t i = 0; i < relay->links_end; i++) {
        struct relay_link *link = &relay->links[i];
        if (link->now.is_known) {
            relay_say_after(replica, relay, link);
            relay_say(replica, link,
                      &(struct channels_record){.type = CHANNELS_RECORD_SOON, .name = {bytes, sizeof bytes}});
            relay_mark_as_needed(relay, link);
        }
    }
}

uint64_t early_news_tell(struct replica *replica, struct relay *relay, struct raft_entry_id id)
{
    struct early_news *news = &relay->early;
    early_news_follow_log(replica, relay);
    if (news->said.index == 0) {
        news->due_index = id.index;
        news->due_ms = replica->now_ms + LATE_MS;
    }
    news->said = id;
    say(replica, relay, id);
    return relay->changes;
}

static void stop_waiting(struct relay *relay)
{
    struct early_news *news = &relay->early;
    news->heard.index = news->given_up_index = 0;
    delivery_wait_at_most(relay->delivery, news->sure_index);
}

void early_news_take(struct replica *replica, struct relay *relay, const struct channels_record *record)
{
    struct early_news *news = &relay->early;
    const struct raft_entry_id id = {.index = storage_get_u64(record->name.bytes),
                                     .term = storage_get_u64(record->name.bytes + sizeof(uint64_t))};
    if (id.term < news->heard.term) {
        return; /* if that entry is committed, it is in front of the one that was heard of */
    }
    if (id.index == 0) {
        stop_waiting(relay);
        return;
    }
    if (id.term > news->heard.term) { /* what was heard before is in front of this entry, or lost */
        delivery_wait_at_most(relay->delivery, max_u64(news->sure_index, id.index));
    }
    news->heard = id;
    relay->delivery->awaited_index = max_u64(relay->delivery->awaited_index, id.index);
    early_news_follow_log(replica, relay);
}

void early_news_follow_log(struct replica *replica, struct relay *relay)
{
    struct early_news *news = &relay->early;
    if ((news->heard.index == 0 && news->said.index == 0) || replica->map == NULL) {
        return;
    }
    const struct map_meta *meta = map_get_meta(replica->map);
    if (news->heard.index != 0 &&
        (meta->applied_term > news->heard.term || meta->applied_index >= news->heard.index)) {
        stop_waiting(relay);
    }
    if (news->said.index <= meta->applied_index) {
        news->said.index = 0;
    } else if (news->due_index <= meta->applied_index) {
        news->due_index = news->said.index;
        news->due_ms = replica->now_ms + LATE_MS;
    } else if (replica->now_ms >= news->due_ms) {
        news->said.index = 0;
        news->taken_back = relay->changes;
        say(replica, relay, news->said);
    }
}

void early_news_give_up(struct relay *relay)
{
    struct early_news *news = &relay->early;
    /* New subscribers must not get what was announced. */
    relay->old_index = max_u64(relay->old_index, news->sure_index);
    news->given_up_index = news->heard.index;
    news->sure_index = relay->has_users ? relay->old_index : 0;
    delivery_stop_waiting(relay->delivery);
    relay->delivery->awaited_index = news->sure_index;
}

uint64_t early_news_deadline_ms(const struct relay *relay)
{
    return relay->early.said.index == 0 ? UINT64_MAX : relay->early.due_ms;
}
