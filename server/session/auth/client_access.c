/* client_access.c: see client_access.h. */
#include "client_access.h"

#include "allocate.h"
#include "rights_check.h"

#include <stdlib.h>

#define ADMINISTRATOR "(administrator)"

struct access *access_create(void)
{
    struct access *access = allocate_zeroed(1, sizeof *access);
    user_store_init(&access->store);
    acl_log_init(&access->log);
    access->old_rights.due_ms = UINT64_MAX;
    return access;
}

void access_destroy(struct access *access)
{
    if (access != NULL) {
        user_store_deinit(&access->store);
        acl_log_deinit(&access->log);
        byte_buffer_deinit(&access->error);
        free(access);
    }
}

bool access_is_open(const struct access *access)
{
    struct user_account *account = user_store_welcome(&access->store);
    user_account_release(account);
    return account != NULL;
}

bool client_access_is_administrator(const struct client_access *client, const struct client_info *info)
{
    return info->is_administrator && client->account == NULL;
}

static void note_rights(struct access *access, struct client_access *client, struct client_info *info)
{
    struct user_account *account = client->account;
    const struct user *user = account == NULL ? NULL : user_account_rights(account);
    const bool is_administrator = client_access_is_administrator(client, info);
    client->is_limited = !is_administrator && (user == NULL || !rights_are_full(user));
    client->version = ++access->versions;
    info->is_stranger = account == NULL && !is_administrator;
    info->user = account != NULL ? account->name : is_administrator ? ADMINISTRATOR : NULL;
}

void client_access_leave(struct client_access *client, struct client_info *info)
{
    user_account_release(client->account);
    client->account = NULL;
    info->user = NULL;
}

void client_access_become(struct access *access, struct client_access *client, struct client_info *info,
                          struct user_account *account)
{
    client_access_leave(client, info);
    client->account = account;
    client->has_logged_in = true;
    note_rights(access, client, info);
}

void client_access_welcome(struct access *access, struct client_access *client, struct client_info *info,
                           bool has_password)
{
    const bool is_let_in = !info->is_administrator && !has_password;
    client_access_leave(client, info);
    client->account = is_let_in ? user_store_welcome(&access->store) : NULL;
    client->has_logged_in = false;
    note_rights(access, client, info);
}

void client_access_look(struct access *access, struct client_access *client, struct client_info *info)
{
    client->has_logged_in = client->has_logged_in || client->has_changed_users;
    client->has_changed_users = false;
    if (client->account != NULL && !client->has_logged_in && !access_is_open(access)) {
        client_access_leave(client, info);
    }
    note_rights(access, client, info);
}
