/* pop_ticket.c: see pop_ticket.h. */
#include "pop_ticket.h"

#include "storage_bytes.h"

#include <assert.h>
#include <string.h>

enum { FLAG_POLLS = 1, FLAG_ONLY_TRIES = 2, FLAG_IS_FINAL = 4, FLAG_HAS_RANK = 8 };

static bool is_once_alone(const struct command_call *call)
{
    struct once once;
    return once_is(call->command) && once_read(&once, call->arguments, call->count) == NULL && once.is_alone;
}

bool pop_ticket_is_needed_inside(const struct command_call *call)
{
    if (call->command->opcode != COMMAND_OPCODE_TRANSACTION || call->count != TRANSACTION_FIRST_COMMAND + 2) {
        return false;
    }
    struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
    const bool is_needed = transaction_walk_next(&walk) && is_once_alone(&walk.call) &&
                           transaction_walk_next(&walk) && pop_ticket_may_wait(&walk.call);
    transaction_end_walk(&walk);
    return is_needed;
}

/* What versions 10 and 11 add. Returns the size of the ticket. */
static size_t write_rest(uint8_t *ticket, const struct ticket_news *news)
{
    const struct argument name = news->login.name;
    if (news->room_bytes == 0) {
        return POP_TICKET_BYTES;
    }
    assert(name.size <= POP_TICKET_NAME_BYTES_MAX);
    storage_put_u32(ticket + POP_TICKET_BYTES, news->room_bytes);
    ticket[POP_TICKET_LOGIN_AT - 1] =
        (uint8_t)((news->polls ? FLAG_POLLS : 0) | (news->only_tries ? FLAG_ONLY_TRIES : 0) |
                  (news->has_rank ? FLAG_HAS_RANK : 0));
    ticket[POP_TICKET_LOGIN_AT] = (uint8_t)news->login.kind;
    if (name.size > 0) {
        memcpy(ticket + POP_TICKET_LOGIN_AT + 1, name.bytes, name.size);
    }
    const size_t size = POP_TICKET_LOGIN_AT + 1 + name.size;
    memcpy(ticket + size, &news->rank, sizeof news->rank);
    return size + (news->has_rank ? sizeof news->rank : 0);
}

static bool has_rank(const uint8_t *ticket, size_t size)
{
    return size > POP_TICKET_LOGIN_AT + sizeof(struct wait_rank) &&
           (ticket[POP_TICKET_LOGIN_AT - 1] & FLAG_HAS_RANK) != 0;
}

struct ticket_login pop_ticket_login(struct argument ticket)
{
    ticket.size -= has_rank(ticket.bytes, ticket.size) ? sizeof(struct wait_rank) : 0;
    if (ticket.size <= POP_TICKET_LOGIN_AT || ticket.bytes[POP_TICKET_LOGIN_AT] > TICKET_LOGIN_USER) {
        return (struct ticket_login){.kind = TICKET_LOGIN_UNKNOWN};
    }
    return (struct ticket_login){
        (enum ticket_login_kind)ticket.bytes[POP_TICKET_LOGIN_AT],
        {ticket.bytes + POP_TICKET_LOGIN_AT + 1, ticket.size - POP_TICKET_LOGIN_AT - 1}};
}

void pop_ticket_write(struct ticketed_pop *pop, struct ticket ticket, const struct ticket_news *news,
                      const struct command_call *call, const uint8_t *encoded)
{
    const struct command *command = command_by_opcode(COMMAND_OPCODE_POP);
    storage_put_u64(pop->ticket, ticket.process_id);
    storage_put_u64(pop->ticket + 8, ticket.number);
    storage_put_u64(pop->ticket + 16, news->led_term);
    storage_put_u64(pop->ticket + 24, news->confirmed);
    pop->ticket[32] = news->puts_back;
    pop->ticket[33] = news->protocol;
    storage_put_u64(pop->ticket + 34, news->node_id);
    pop->arguments[0] = command_name_argument(command);
    pop->arguments[1] = (struct argument){.bytes = pop->ticket, .size = write_rest(pop->ticket, news)};
    pop->call = (struct command_call){command, pop->arguments, TRANSACTION_FIRST_COMMAND, call->database};
    if (transaction_is(call->command)) {
        pop->arguments[pop->call.count++] = call->arguments[TRANSACTION_FIRST_COMMAND];
        pop->arguments[pop->call.count++] = call->arguments[TRANSACTION_FIRST_COMMAND + 1];
    } else {
        pop->arguments[pop->call.count++] =
            (struct argument){.bytes = encoded, .size = command_codec_whole_size(encoded)};
    }
}

static struct ticket_news read_news(const uint8_t *ticket, size_t size)
{
    struct ticket_news news = {.puts_back = ticket[32] != 0, .is_v8 = size == POP_TICKET_V8_BYTES};
    if (!news.is_v8) {
        news.led_term = storage_get_u64(ticket + 16);
        news.confirmed = storage_get_u64(ticket + 24);
        news.protocol = ticket[33] == 3 ? 3 : 2;
        news.node_id = storage_get_u64(ticket + 34);
        news.room_bytes = size < POP_TICKET_LOGIN_AT ? 0 : storage_get_u32(ticket + POP_TICKET_BYTES);
        const uint8_t flags = size < POP_TICKET_LOGIN_AT ? 0 : ticket[POP_TICKET_LOGIN_AT - 1];
        news.polls = (flags & FLAG_POLLS) != 0;
        news.only_tries = (flags & FLAG_ONLY_TRIES) != 0;
        news.is_final = (flags & FLAG_IS_FINAL) != 0;
    }
    news.has_rank = has_rank(ticket, size);
    if (news.has_rank) {
        memcpy(&news.rank, ticket + size - sizeof news.rank, sizeof news.rank);
    }
    return news;
}

const char *pop_content_read_command(struct pop_content *content, const struct command_call *call)
{
    if (call->command->group != GROUP_STREAM) {
        return blocking_pop_read(&content->pop, call->command, call->arguments, call->count);
    }
    const char *error = stream_read_parse(&content->read, call);
    content->pop = (struct blocking_pop){.keys = content->read.keys,
                                         .keys_count = content->read.keys_count,
                                         .type = MAP_VALUE_STREAM,
                                         .count = 1,
                                         .timeout_ms = content->read.timeout_ms};
    return error;
}

const char *pop_ticket_read(struct pop_content *content, const struct command_call *call)
{
    static const char NO_COMMAND[] = "ERR no blocking command";
    *content = (struct pop_content){.database = call->database,
                                    .walk = transaction_begin_walk(call->arguments, call->count)};
    const struct command_call *inner = &content->walk.call;
    const size_t size = call->count < TRANSACTION_FIRST_COMMAND ? 0 : call->arguments[1].size;
    if (size < POP_TICKET_BYTES && size != POP_TICKET_V8_BYTES) {
        return NO_COMMAND;
    }
    const uint8_t *ticket = call->arguments[1].bytes;
    content->ticket = (struct ticket){storage_get_u64(ticket), storage_get_u64(ticket + 8)};
    content->news = read_news(ticket, size);
    while (transaction_walk_next(&content->walk) && command_arity_fits(inner->command->arity, inner->count)) {
        if ((inner->command->flags & COMMAND_BLOCKS) != 0) {
            return pop_content_read_command(content, inner);
        }
        content->is_once =
            once_is(inner->command) && once_read(&content->once, inner->arguments, inner->count) == NULL;
    }
    return NO_COMMAND;
}

void pop_ticket_end(struct pop_content *content)
{
    transaction_end_walk(&content->walk);
}
