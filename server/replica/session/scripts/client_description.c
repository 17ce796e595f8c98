/* client_description.c: see client_description.h.
 *
 * The bytes:
 * - the protocol, which shapes the reply: '2' or '3';
 * - flags (1 byte), number of the account (u64, little-endian);
 * - the client's address (its size in 1 byte, then the text), name of the account;
 * - a blank, the capitals of the command's name (u32), and the client's name.
 */
#include "client_description.h"

#include "access.h"
#include "byte_cursor.h"
#include "client.h"
#include "counted_calls.h"
#include "replica_state.h"
#include "role_ports.h"
#include "script_reads.h"
#include "scripting.h"
#include "scripting_internal.h"
#include "shown_text.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>

enum {
    FLAG_ADMINISTRATOR = 2,
    FLAG_LOGGED_IN = 4,
    FLAG_TRACKED = 8,     /* see script_reads.h */
    FLAG_MONITORED = 16,  /* see shown_calls.c */
    FLAG_AT_REPLICA = 32, /* see role_ports.h */
    FLAG_ALONE = 128,     /* see led_requests.h */
    ACCOUNT_AT = 2,       /* behind protocol and flags */
    ADDRESS_SIZE_AT = ACCOUNT_AT + sizeof(uint64_t),
    ADDRESS_AT,
};
_Static_assert(CLIENT_ADDRESS_BYTES_MAX <= UINT8_MAX, "its size is one byte");

void client_description_write(struct byte_buffer *to, const struct replica_client *client, uint64_t request)
{
    const struct user_account *account = client->access->account;
    const bool is_tracked = script_reads_are_wanted(client, request);
    const bool is_monitored = client->replica->has_monitors;
    byte_buffer_append(to, client->info.protocol == 3 ? "3" : "2", 1);
    const bool is_administrator = access_is_administrator(client);
    const uint8_t flags = (uint8_t)((is_administrator ? FLAG_ADMINISTRATOR : 0) |
                                    (client->access->has_logged_in ? FLAG_LOGGED_IN : 0) |
                                    (is_tracked ? FLAG_TRACKED : 0) | (is_monitored ? FLAG_MONITORED : 0) |
                                    (role_ports_is_at_replica(client) ? FLAG_AT_REPLICA : 0) |
                                    (client_slot(client, request)->replies_alone ? FLAG_ALONE : 0));
    const uint64_t number = account == NULL ? 0 : htole64(account->number);
    byte_buffer_append(to, &flags, sizeof flags);
    const uint8_t address_size = (uint8_t)strlen(client->info.address);
    byte_buffer_append(to, &number, sizeof number);
    byte_buffer_append(to, &address_size, sizeof address_size);
    byte_buffer_append(to, client->info.address, address_size);
    if (account != NULL) {
        byte_buffer_append(to, account->name, account->name_size);
    }
    byte_buffer_append(to, " ", 1);
    put_number(to, client_slot(client, request)->capitals, 4);
    byte_buffer_append(to, client->info.name, strlen(client->info.name));
}

static bool is_whole(struct argument description)
{
    return description.size >= ADDRESS_AT &&
           description.size >= ADDRESS_AT + (size_t)description.bytes[ADDRESS_SIZE_AT];
}

/* For the log. */
static void take_address(struct argument description, char address[CLIENT_ADDRESS_BYTES_MAX])
{
    const size_t size = description.bytes[ADDRESS_SIZE_AT];
    if (size < CLIENT_ADDRESS_BYTES_MAX) {
        (void)shown_text_add(address, 0, CLIENT_ADDRESS_BYTES_MAX, description.bytes + ADDRESS_AT, size);
    }
}

/* For the slow log and the top lists. Returns what stands before them. */
static struct argument take_names(struct argument description, struct replica_client *client)
{
    const size_t from = ADDRESS_AT + (size_t)description.bytes[ADDRESS_SIZE_AT];
    const uint8_t *blank = memchr(description.bytes + from, ' ', description.size - from);

    if (blank != NULL) {
        const size_t before = (size_t)(blank - description.bytes);

        struct cursor cursor = {.bytes = blank + 1, .left = description.size - before - 1};
        client->capitals = (uint32_t)take_number(&cursor, 4);
        (void)snprintf(client->info.name, sizeof client->info.name, "%.*s", (int)cursor.left,
                       (const char *)cursor.bytes);
        description.size = before;
    }
    return description;
}

/* Held. NULL: he was removed. */
static struct user_account *find_account(const struct replica *replica, struct argument description)
{
    const struct user_store *store = &replica->sessions->access->store;
    const size_t name_at = ADDRESS_AT + (size_t)description.bytes[ADDRESS_SIZE_AT];
    uint64_t number;
    memcpy(&number, description.bytes + ACCOUNT_AT, sizeof number);
    struct user_account *account =
        user_store_find(store, description.bytes + name_at, description.size - name_at);
    if (account == NULL || account->number != le64toh(number)) {
        return NULL;
    }
    user_account_hold(account);
    return account;
}

void client_description_take(struct argument description, struct replica_client *client)
{
    static const uint8_t NOBODY[ADDRESS_AT] = {'2'};
    description = is_whole(description) ? description : (struct argument){NOBODY, sizeof NOBODY};
    const uint8_t flags = description.bytes[1];
    client->scripting->is_monitored_elsewhere = (flags & FLAG_MONITORED) != 0;
    client->scripting->is_alone_elsewhere = (flags & FLAG_ALONE) != 0;
    client->scripting->is_at_replica_elsewhere = (flags & FLAG_AT_REPLICA) != 0;
    client->access->log_script_denial = counted_calls_note_denial;
    client->info.protocol = description.bytes[0] == '3' ? 3 : 2;
    take_address(description, client->info.address);
    description = take_names(description, client);
    client->info.is_administrator = (flags & FLAG_ADMINISTRATOR) != 0;
    access_become(client, client->info.is_administrator ? NULL : find_account(client->replica, description));
    client->access->has_logged_in = (flags & FLAG_LOGGED_IN) != 0;
    client->scripting->is_tracked_elsewhere = (flags & FLAG_TRACKED) != 0;
    access_look(client);
}
