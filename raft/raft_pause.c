/* raft_pause.c: see raft_pause.h. */
#include "raft_pause.h"

#include "raft_internal.h"
#include "raft_message.h"

void raft_pause_init(struct raft *raft)
{
    raft->pause = (struct raft_pause){.question = raft->reads.last_id + (UINT64_C(1) << 62)};
}

void raft_note_pause(struct raft *raft)
{
    raft->pause.is_wary = true;
    raft->pause.question++;
    raft->pause.asked_term = 0;
}

static void end_wariness(struct raft_pause *pause)
{
    *pause = (struct raft_pause){.question = pause->question};
}

void raft_pause_maybe_ask(struct raft *raft)
{
    struct raft_pause *pause = &raft->pause;
    if (!pause->is_wary || (pause->asked_term == raft->hard_state.term &&
                            raft->now_ms - pause->asked_ms < raft->config.heartbeat_interval_ms)) {
        return;
    }
    pause->asked_term = raft->hard_state.term;
    pause->asked_ms = raft->now_ms;
    struct raft_message request = raft_new_message(raft, RAFT_MESSAGE_READ_INDEX, raft->leader);
    request.round = pause->question;
    raft_send(raft, &request);
}

static bool may_be_dropped(const struct raft_message *append, const struct raft_entry *entry)
{
    return entry->type == RAFT_ENTRY_COMMANDS && entry->id.term == append->term &&
           entry->id.index > append->commit;
}

uint32_t raft_pause_count_arrived(struct raft *raft, const struct raft_message *append, uint32_t known)
{
    struct raft_pause *pause = &raft->pause;
    for (uint32_t i = known; pause->is_wary && i < append->entries_count; i++) {
        const struct raft_entry *entry = &append->entries[i];
        if (!may_be_dropped(append, entry)) {
            continue;
        }
        if (raft_entry_id_compare(entry->id, pause->lost) != 0) {
            pause->lost = entry->id;
            pause->lost_ms = raft->now_ms;
        }
        if (raft->now_ms - pause->lost_ms < raft->config.election_timeout_ms) {
            return i;
        }
        end_wariness(pause);
    }
    return append->entries_count;
}

struct raft_entry_id raft_pause_on_answer(struct raft *raft, const struct raft_message *answer)
{
    struct raft_pause *pause = &raft->pause;
    const struct raft_entry_id lost = pause->lost, none = {0, 0};
    if (!pause->is_wary || answer->reject || answer->round != pause->question) {
        return none;
    }
    pause->is_wary = false; /* it remembers the lost entry, whose next copy may bring the next pause */
    return lost.term == answer->term && !raft_log_holds(&raft->log, lost) ? lost : none;
}
