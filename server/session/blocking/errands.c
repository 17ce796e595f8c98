/* errands.c: see errands.h. */
#include "errands.h"

#include "client.h"
#include "replica.h"
#include "replica_state.h"
#include "statistics.h"

#include <stdlib.h>
#include <string.h>

struct errands {
    struct replica_client *client; /* NULL: there are none */
};

static struct replica_client *errand_client(struct replica *replica)
{
    struct errands *errands = replica->sessions->errands;
    if (errands->client == NULL) {
        const struct client_info info = {.is_plain = true, .is_administrator = true, .address = "this-node"};
        errands->client = replica_client_open(replica, &info, NULL);
        errands->client->kind = CLIENT_INTERNAL;
        errands->client->is_silent = true;
        errands->client->patient_until_ms = UINT64_MAX;
    }
    return errands->client;
}

void errands_add(struct replica *replica, const struct command_call *call)
{
    struct replica_client *client = errand_client(replica);
    const size_t size = command_call_size(call);
    struct slot *slot = client_push_slot(replica, client, call->command, sizeof *slot + size);
    command_call_write(client_keep_encoded(slot, size), call);
    client_mark_parked(replica, client);
    replica_wake(replica, WAKE_ORDER);
}

bool errands_are_left(const struct replica *replica)
{
    return replica->sessions->errands->client != NULL;
}

static void end_turn(struct replica *replica)
{
    struct replica_client *client = replica->sessions->errands->client;
    if (client != NULL && client->first_slot == client->end_slot) {
        replica_client_close(replica, client);
    }
}

static void on_close(struct replica *replica, struct replica_client *client)
{
    if (client->kind == CLIENT_INTERNAL) {
        replica->sessions->errands->client = NULL;
        client->patient_until_ms = 0;
    }
}

const struct feature errands_feature = {
    .node_bytes = sizeof(struct errands), .close = on_close, .end_turn = end_turn};

/* ---- putting back ---- */

/* The strings and scores in a reply of this node, in their order. */
static void gather_words(const struct byte_buffer *reply, struct byte_buffer *words)
{
    const uint8_t *at = byte_buffer_front(reply), *end = at + byte_buffer_size(reply);
    while (at < end) {
        const uint8_t kind = at[0], *line_end = memchr(at, '\r', (size_t)(end - at));
        assert(line_end != NULL);
        struct argument word = {.bytes = at + 1, .size = (size_t)(line_end - at - 1)};
        if (kind == '$') {
            word = (struct argument){.bytes = line_end + 2, .size = strtoull((const char *)at + 1, NULL, 10)};
        }
        if (kind == '$' || kind == ',') {
            byte_buffer_append(words, &word, sizeof word);
        }
        at = word.bytes + word.size + 2;
    }
}

void errands_put_back(struct replica *replica, uint8_t database, const struct blocking_pop *pop,
                      const struct byte_buffer *reply)
{
    enum { ARGUMENTS_MAX = 256, BYTES_MAX = 1024 * 1024 }; /* of one command, and one item more */
    const bool is_list = pop->type == MAP_VALUE_LIST;
    struct byte_buffer gathered = {0};
    gather_words(reply, &gathered);
    const struct argument *words = (const struct argument *)(const void *)byte_buffer_front(&gathered);
    struct argument arguments[ARGUMENTS_MAX + 1];
    size_t left = byte_buffer_size(&gathered) / sizeof *words;
    while (left > 1) { /* behind the key; what was taken last goes back first */
        arguments[0] = argument_of_text(!is_list ? "zadd" : pop->takes_last ? "rpush" : "lpush");
        arguments[1] = words[0];
        arguments[2] = argument_of_text("nx"); /* a member that was added again keeps its new score */
        uint32_t count = is_list ? 2 : 3;
        for (size_t bytes = 0; left > 1 && count < ARGUMENTS_MAX && bytes < BYTES_MAX;) {
            for (int i = is_list ? 1 : 2; i > 0; i--) {
                arguments[count++] = words[--left];
                bytes += words[left].size;
            }
            replica->statistics->counts.items_put_back_total++;
        }
        const struct command *command = command_find(arguments[0].bytes, arguments[0].size);
        errands_add(replica, &(struct command_call){command, arguments, count, database});
    }
    byte_buffer_deinit(&gathered);
}
