/* lane_token.c: see lane_token.h. A token is the signature, a struct lane_login, and the user's name. */
#include "lane_token.h"

#include "access.h"
#include "gateway_table.h"
#include "replica_state.h"

#include <sodium.h>
#include <string.h>

enum { SIGNATURE_BYTES = 16 };

/* NULL: it has no key. */
static const struct known_gateway *find_gateway(const struct replica_client *client)
{
    const struct known_gateway *gateway =
        gateway_table_find(client->replica->gateways, client->lane.mark.gateway);
    return gateway != NULL && gateway->has_key ? gateway : NULL;
}

static void sign(const struct known_gateway *gateway, struct argument text,
                 uint8_t signature[SIGNATURE_BYTES])
{
    (void)crypto_generichash(signature, SIGNATURE_BYTES, text.bytes, text.size, gateway->key,
                             sizeof gateway->key);
}

static struct lane_login describe(const struct replica_client *client)
{
    const struct user_account *account = client->access->account;
    if (account == NULL || !client->access->has_logged_in) {
        return (struct lane_login){0};
    }
    return (struct lane_login){account->number + 1,
                               {.are_on = 1,
                                .database = client->info.selection.database,
                                .tracks = client->info.tracking.is_on,
                                .subscribes = client_info_is_subscriber(&client->info)}};
}

void lane_token_maybe_send(struct replica_client *client, struct lane_login *told)
{
    const struct lane_login login = describe(client);
    struct byte_buffer token = {0};
    const struct known_gateway *gateway =
        memcmp(&login, told, sizeof login) == 0 ? NULL : find_gateway(client);
    if (gateway == NULL) {
        return;
    }
    *told = login;
    if (login.account != 0) {
        byte_buffer_append(&token, (const uint8_t[SIGNATURE_BYTES]){0}, SIGNATURE_BYTES);
        byte_buffer_append(&token, &login, sizeof login);
        byte_buffer_append(&token, client->access->account->name, client->access->account->name_size);
        sign(gateway, (struct argument){token.bytes + SIGNATURE_BYTES, token.end - SIGNATURE_BYTES},
             token.bytes);
    }
    frame_write_note(&client->output, NOTE_TOKEN, &token);
    client_count_output(client->replica, client);
    byte_buffer_deinit(&token);
}

bool lane_token_take(struct replica_client *client, struct argument token, struct lane_login *login)
{
    const struct known_gateway *gateway = find_gateway(client);
    uint8_t given[SIGNATURE_BYTES], right[SIGNATURE_BYTES];
    if (gateway == NULL || !frame_take_fixed(&token, given, sizeof given)) {
        return false;
    }
    sign(gateway, token, right);
    if (sodium_memcmp(given, right, sizeof right) != 0 || !frame_take_fixed(&token, login, sizeof *login)) {
        return false;
    }
    struct user_account *account =
        user_store_find(&client->replica->sessions->access->store, token.bytes, token.size);
    if (account == NULL || account->number + 1 != login->account) {
        return false;
    }
    user_account_hold(account);
    access_become(client, account);
    return true;
}
