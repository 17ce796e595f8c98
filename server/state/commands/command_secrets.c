/* command_secrets.c: see command_secrets.h.
 *
 * AUTH [user] password                  all of it
 * HELLO version AUTH user password ...  the two after AUTH, even if the version was forgotten
 * CONFIG SET name value ...             what follows the name of a secret
 * ACL SETUSER user rule ...             all behind SETUSER; the same of other subcommands about users
 */
#include "command_secrets.h"

#include "command_text.h"

#include <string.h>

static bool is_in_hello(const struct argument *arguments, uint32_t place)
{
    return (place >= 2 && command_word_is(&arguments[place - 1], "auth")) ||
           (place >= 3 && command_word_is(&arguments[place - 2], "auth"));
}

static bool has_part(const struct argument *name, const char *part)
{
    const size_t size = strlen(part);
    for (size_t i = 0; i + size <= name->size; i++) {
        if (command_word_is(&(struct argument){.bytes = name->bytes + i, .size = size}, part)) {
            return true;
        }
    }
    return false;
}

/* By parts of the name, so that those of Redis count, too, and most that are mistyped. */
static bool names_secret(const struct argument *name)
{
    enum { NAME_BYTES_MAX = 64 };
    return name->size > NAME_BYTES_MAX || has_part(name, "pass") || has_part(name, "masterauth") ||
           has_part(name, "primaryauth") || (has_part(name, "secret") && !has_part(name, "secret-file"));
}

bool command_argument_is_secret(const struct command *command, const struct argument *arguments,
                                uint32_t place)
{
    switch (command->secrets) {
    case SECRETS_NONE:
        return false;
    case SECRETS_OF_AUTH:
        return place >= 1;
    case SECRETS_OF_HELLO:
        return is_in_hello(arguments, place);
    case SECRETS_OF_CONFIG:
        return place >= 3 && !command_word_is(&arguments[1], "get") && names_secret(&arguments[place - 1]);
    case SECRETS_OF_GATEWAY:
        return place >= 2;
    case SECRETS_OF_ACL:
        break;
    }
    return place >= 2 && !command_word_is(&arguments[1], "cat") && !command_word_is(&arguments[1], "log") &&
           !command_word_is(&arguments[1], "genpass");
}
