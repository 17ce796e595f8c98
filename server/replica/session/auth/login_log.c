/* login_log.c: see login_log.h. */
#include "login_log.h"

#include <string.h>

static void write_host(const char *address, char host[CLIENT_ADDRESS_BYTES_MAX])
{
    const size_t size = client_host_size(address);
    memcpy(host, address, size);
    host[size] = '\0';
}

static bool is_same(const struct login *one, const struct login *other)
{
    return one->has_failed == other->has_failed && strcmp(one->host, other->host) == 0 &&
           strcmp(one->user, other->user) == 0;
}

/* The place that it has, else a free one; NULL: there is none. */
static struct login *find(struct login_log *log, const struct login *wanted)
{
    struct login *free_place = NULL;
    for (uint32_t i = 0; i < LOGIN_LOG_PLACES; i++) {
        struct login *login = &log->logins[i];
        if (login->due_ms == 0) {
            free_place = free_place == NULL ? login : free_place;
        } else if (is_same(login, wanted)) {
            return login;
        }
    }
    return free_place;
}

static void begin_interval(struct login_log *log, struct login *login, uint64_t now_ms)
{
    login->count = 0;
    login->due_ms = now_ms + LOGIN_LOG_INTERVAL_MS;
    if (log->due_ms == 0 || login->due_ms < log->due_ms) {
        log->due_ms = login->due_ms;
    }
}

bool login_log_note(struct login_log *log, const char *address, const struct argument *user, bool has_failed,
                    uint64_t now_ms)
{
    struct login wanted = {.has_failed = has_failed};
    write_host(address, wanted.host);
    shown_text_name(wanted.user, user->bytes, user->size);
    struct login *login = find(log, &wanted);
    const bool is_told = login != NULL && login->due_ms == 0;
    if (is_told) {
        *login = wanted;
    } else if (login == NULL) {
        login = &log->others[has_failed];
        login->has_failed = has_failed;
    }
    if (login->due_ms == 0) {
        begin_interval(log, login, now_ms);
    }
    login->count += !is_told;
    return is_told;
}

/* Its interval is over: the line, or nothing came, and its place is free. */
static bool take(struct login_log *log, struct login *place, struct login *login, uint64_t now_ms)
{
    if (place->count == 0) {
        place->due_ms = 0;
        return false;
    }
    *login = *place;
    begin_interval(log, place, now_ms);
    return true;
}

bool login_log_next(struct login_log *log, struct login *login, uint64_t now_ms)
{
    if (log->due_ms == 0 || now_ms < log->due_ms) {
        return false;
    }
    uint64_t next_ms = 0;
    for (uint32_t i = 0; i < LOGIN_LOG_PLACES + 2; i++) {
        struct login *place = i < LOGIN_LOG_PLACES ? &log->logins[i] : &log->others[i - LOGIN_LOG_PLACES];
        if (place->due_ms != 0 && place->due_ms <= now_ms && take(log, place, login, now_ms)) {
            return true; /* log->due_ms stays, so this is called again */
        }
        if (place->due_ms != 0 && (next_ms == 0 || place->due_ms < next_ms)) {
            next_ms = place->due_ms;
        }
    }
    log->due_ms = next_ms;
    return false;
}
