/* hidden_request.c: see hidden_request.h.
 *
 * AUTH [user] password                    the password's hash instead of it
 * HELLO version AUTH user password ...    the same
 * CONFIG SET requirepass password ...     # and the hash; nothing, if it is empty or such a one
 * ACL SETUSER                             see password.h
 */
#include "hidden_request.h"

#include "allocate.h"
#include "command_text.h"

#include <stdlib.h>
#include <string.h>

/* `is_marked`: with # before the hash. A password too many is left out. */
static void hide(struct hidden_request *hidden, uint32_t place, bool is_marked)
{
    struct argument *password = &hidden->arguments[place];
    struct argument hash = {.bytes = (const uint8_t *)""};
    if (hidden->hashes_count < HIDDEN_HASHES_MAX) {
        char *to = hidden->hashes[hidden->hashes_count++];
        to[0] = '#';
        password_hash(password, to + 1);
        hash = (struct argument){.bytes = (const uint8_t *)to + !is_marked,
                                 .size = PASSWORD_HASH_BYTES + is_marked};
    }
    *password = hash;
}

static void hide_in_auth(struct hidden_request *hidden)
{
    for (uint32_t i = hidden->count > 2 ? 2 : 1; i < hidden->count; i++) {
        hide(hidden, i, false);
    }
}

static void hide_in_hello(struct hidden_request *hidden)
{
    for (uint32_t i = 2; i + 1 < hidden->count; i++) {
        if (command_word_is(&hidden->arguments[i], "setname")) {
            i++;
        } else if (command_word_is(&hidden->arguments[i], "auth") && i + 2 < hidden->count) {
            i += 2;
            hide(hidden, i, false);
        }
    }
}

/* As one may write it in the settings: # and the hash. */
static bool is_hidden(const struct argument *value)
{
    return value->size > 0 && value->bytes[0] == '#' &&
           password_hash_is_valid(value->bytes + 1, value->size - 1);
}

static void hide_in_config(struct hidden_request *hidden)
{
    for (uint32_t i = 2; i + 1 < hidden->count && command_word_is(&hidden->arguments[1], "set"); i += 2) {
        const struct argument *value = &hidden->arguments[i + 1];
        if (command_word_is(&hidden->arguments[i], "requirepass") && value->size > 0 && !is_hidden(value)) {
            hide(hidden, i + 1, true);
        }
        hidden->has_secret = hidden->has_secret || command_word_is(&hidden->arguments[i], "cluster-secret");
    }
}

bool hidden_request_make(struct hidden_request *hidden, const struct argument *arguments, uint32_t count)
{
    static void (*const WAYS[SECRETS_OF_ACL + 1])(struct hidden_request *
                                                  hidden) = {[SECRETS_OF_AUTH] = hide_in_auth,
                                                             [SECRETS_OF_HELLO] = hide_in_hello,
                                                             [SECRETS_OF_CONFIG] = hide_in_config};
    *hidden = (struct hidden_request){.count = count};
    if (passwords_hide(arguments, count, &hidden->users)) {
        hidden->arguments = hidden->users.arguments;
        hidden->count = hidden->users.count;
        return true;
    }
    const struct command *command = command_find(arguments[0].bytes, arguments[0].size);
    hidden->has_secret = command != NULL && command->secrets == SECRETS_OF_GATEWAY;
    if (command == NULL || WAYS[command->secrets] == NULL || count < 2) {
        return false;
    }
    hidden->arguments = allocate_zeroed(count, sizeof *arguments);
    memcpy(hidden->arguments, arguments, count * sizeof *arguments);
    WAYS[command->secrets](hidden);
    if (hidden->hashes_count == 0) {
        free(hidden->arguments);
    }
    return hidden->hashes_count > 0;
}

void hidden_request_deinit(struct hidden_request *hidden)
{
    if (hidden->users.arguments != NULL) {
        hidden_passwords_deinit(&hidden->users);
    } else {
        free(hidden->arguments);
    }
}
