/* lane_opening.c: see lane_opening.h. */
#include "lane_opening.h"

#include "access.h"
#include "copies.h"
#include "minimum.h"
#include "replica.h"
#include "replica_state.h"
#include "resuming.h"
#include "transaction_walk.h"
#include "watching.h"

#include <stdio.h>
#include <string.h>

/* It goes into CLIENT LIST and the log as it is. */
static bool is_host(const char host[GATEWAY_APPLICATION_HOST_BYTES])
{
    return host[GATEWAY_APPLICATION_HOST_BYTES - 1] == '\0' &&
           host[strspn(host, "0123456789abcdef.:[]")] == '\0';
}

bool lane_opening_read(struct lane_opening *opening, struct frame frame)
{
    struct lane_origin *origin = &opening->origin;
    *opening = (struct lane_opening){.is_too_old = frame.kind == FRAME_OLD_OPEN};
    if (!frame_take_fixed(&frame.body, &opening->open, sizeof opening->open) ||
        (!opening->is_too_old && !frame_take_fixed(&frame.body, origin, sizeof *origin)) ||
        origin->token_bytes > frame.body.size || !is_host(origin->host)) {
        return false;
    }
    opening->token = (struct argument){frame.body.bytes, origin->token_bytes};
    opening->watched =
        (struct argument){frame.body.bytes + origin->token_bytes, frame.body.size - origin->token_bytes};
    return opening->watched.size <= TRANSACTION_WATCHED_BYTES_MAX;
}

static bool is_loopback(const char *address)
{
    return strncmp(address, "127.", strlen("127.")) == 0 || strncmp(address, "[::1]", strlen("[::1]")) == 0;
}

/* To this node, an application on the gateway's machine has the address of that machine. */
static struct argument find_host(const struct client_info *gateway, const struct lane_origin *origin)
{
    const bool is_at_gateway = (origin->flags & ORIGIN_IS_LOCAL) != 0 && !is_loopback(gateway->address);
    return origin->host[0] == '\0' || is_at_gateway
               ? (struct argument){(const uint8_t *)gateway->address, client_host_size(gateway->address)}
               : argument_of_text(origin->host);
}

struct client_info lane_opening_describe(const struct replica_client *link, uint32_t gateway_id,
                                         const struct lane_opening *opening)
{
    const struct client_info *own = &link->info;
    const struct frame_open *open = &opening->open;
    const struct argument host = find_host(own, &opening->origin);
    struct client_info info = {.id = client_first_id_of_gateway(gateway_id) + open->serial % GATEWAY_SERIALS,
                               .file_descriptor = own->file_descriptor,
                               .listener = own->listener,
                               .is_plain = true,
                               .is_from_afar =
                                   (opening->origin.flags & (ORIGIN_IS_LOCAL | ORIGIN_HAS_CERTIFICATE)) == 0,
                               .upload_bytes = own->upload_bytes,
                               .written_index = open->has_written != 0 ? copies_index_now(link->replica) : 0};
    (void)snprintf(info.address, sizeof info.address, "%.*s:%u",
                   (int)min_u64(host.size, sizeof info.address - sizeof ":65535"), (const char *)host.bytes,
                   open->port);
    memcpy(info.local_address, own->local_address, sizeof info.local_address);
    return info;
}

void lane_opening_admit(struct replica_client *client, const struct lane_opening *opening,
                        struct lane_login *login)
{
    struct replica *replica = client->replica;
    const char *refusal = opening->is_too_old ? "ERR this gateway is too old for the nodes: upgrade it"
                                              : replica_denial(replica, client->info.is_from_afar);
    client->info.created_ms -= min_u64(opening->origin.age_ms, client->info.created_ms);
    client->transaction.has_watched = opening->watched.size > 0;
    byte_buffer_append(&client->transaction.watched, opening->watched.bytes, opening->watched.size);
    watching_maybe_begin(replica, client);
    if (opening->token.size > 0) {
        client->closing = !lane_token_take(client, opening->token, login);
    } else if (refusal != NULL) {
        reply_error(&(struct reply){&client->output, 2}, refusal);
        client_count_output(replica, client);
        client->closing = true;
    }
    if (opening->origin.place.index != 0) {
        resuming_begin(client, opening->origin.place);
    }
    client_mark_ready(replica, client);
}

/* It gets no message before its channels are judged. */
void lane_opening_restore(struct replica_client *client, struct lane_grants grants)
{
    client->lane.grants = grants;
    resuming_begin(client, client->resuming->place);
}

void lane_opening_end(struct replica_client *client)
{
    if (client->lane.grants.are_on) {
        client->lane.grants.are_on = false;
        (void)access_judge_anew(client);
    }
    resuming_note_subscribed(client);
}
