/* answer_parts.c: see answer_parts.h. */
#include "answer_parts.h"

#include "number_parse.h"

#include <stdio.h>
#include <stdlib.h>

static const struct answer MISSING = {.type = ANSWER_NIL};

const struct answer *answer_at(const struct answer *answer, size_t index)
{
    return index < answer->count ? &answer->elements[index] : &MISSING;
}

const struct answer *answer_field(const struct answer *map, const char *name)
{
    const struct answer *found = answer_map_find(map, name);
    return found != NULL ? found : &MISSING;
}

uint64_t answer_number(const struct answer *answer)
{
    uint64_t number = answer->type == ANSWER_INTEGER && answer->integer > 0 ? (uint64_t)answer->integer : 0;
    (void)number_parse_uint64(answer_bytes(answer).bytes, answer->size, &number);
    return number;
}

static const char *after(const char *lines, const char *beginning)
{
    for (const char *at = lines; (at = strstr(at, beginning)) != NULL; at++) {
        if (at == lines || at[-1] == '\n') {
            return at + strlen(beginning);
        }
    }
    return "";
}

const char *info_after(const struct answer *info, const char *beginning)
{
    return after(answer_text(info), beginning);
}

uint64_t info_number(const struct answer *info, const char *beginning)
{
    return strtoull(info_after(info, beginning), NULL, 10);
}

uint64_t info_version(const struct answer *info)
{
    char *rest;
    uint64_t version = strtoull(info_after(info, "redis_version:"), &rest, 10);
    for (int part = 0; part < 2; part++) {
        version = version * 1000 + (*rest == '.' ? strtoull(rest + 1, &rest, 10) : 0);
    }
    return version;
}

bool info_is_of_replica(const struct answer *info)
{
    return info_after(info, "role:slave")[0] != '\0';
}

/* slave0:ip=HOST,port=PORT,... */
bool info_next_replica(const struct answer *info, size_t *at, struct endpoint *address)
{
    for (const char *host = answer_text(info) + *at, *port;
         (host = strstr(host, ":ip=")) != NULL && (port = strstr(host, ",port=")) != NULL;) {
        *address = (struct endpoint){.port = (uint16_t)strtoul(port + strlen(",port="), NULL, 10)};
        host += strlen(":ip=");
        (void)snprintf(address->host, sizeof address->host, "%.*s", (int)(port - host), host);
        if (address->port != 0) {
            *at = (size_t)(port - info->text);
            return true;
        }
    }
    return false;
}

bool info_next_database(const struct answer *info, struct info_database *database)
{
    const char *line = after(answer_text(info) + database->at, "db");
    const char *keys = strstr(line, "keys="), *expiring = strstr(line, "expires=");
    if (keys == NULL || expiring == NULL) {
        return false;
    }
    *database = (struct info_database){strtoull(line, NULL, 10), strtoull(keys + strlen("keys="), NULL, 10),
                                       strtoull(expiring + strlen("expires="), NULL, 10),
                                       (size_t)(expiring - info->text)};
    return true;
}

uint64_t info_keys_count(const struct answer *info)
{
    uint64_t count = 0;
    FOR_EACH_DATABASE (database, info) {
        count += database.keys_count;
    }
    return count;
}
