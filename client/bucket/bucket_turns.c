/* bucket_turns.c: see bucket_turns.h. */
#include "bucket_turns.h"

#include "allocate.h"
#include "rclone.h"
#include "text.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SUBFOLDER   "indexes"
#define GROUP_NAME  "%08" PRIu64
#define LISTED_LINE "+([0-9]);?(+([0-9])/)+([0-9])-+([0-9a-f]).@(claim|index.[1-9]*([0-9]))"

enum { GROUP_TURNS = 500, KEPT_INDEXES = 2 };

void bucket_turns_deinit(struct bucket_turns *turns)
{
    free(turns->items);
    *turns = (struct bucket_turns){0};
}

static void append_name(struct byte_buffer *text, const struct bucket_turn_object *object)
{
    const struct bucket_turn turn = object->turn;
    text_append_format(text, GROUP_NAME "/%012" PRIu64 "-%016" PRIx64, turn.number / GROUP_TURNS, turn.number,
                       turn.token);
    if (object->bytes == 0) {
        text_append(text, ".claim");
    } else {
        text_append_format(text, ".index.%" PRIu64, object->bytes);
    }
}

char *bucket_turns_path(const char *folder, const struct bucket_turn_object *object)
{
    struct byte_buffer name = {0};
    text_append(&name, SUBFOLDER "/");
    append_name(&name, object);
    char *path = rclone_join(folder, text_c_string(&name));
    byte_buffer_deinit(&name);
    return path;
}

/* ---- what a listing shows ------------------------------------------------------------------------ */

static void add(struct bucket_turns *turns, struct bucket_turn_object object)
{
    turns->items = allocate_reserve(turns->items, &turns->capacity, turns->count + 1, sizeof object);
    turns->items[turns->count++] = object;
}

static void add_listed(struct bucket_turns *turns, char *line)
{
    char *slash = strchr(line, '/'), *at = (slash != NULL ? slash : strchr(line, ';')) + 1;
    struct bucket_turn_object object = {.turn.number = strtoull(at, &at, 10)};
    object.turn.token = strtoull(at + 1, &at, 16);
    object.bytes = strtoull(strrchr(at, '.') + 1, NULL, 10);
    object.is_whole = object.bytes == 0 || object.bytes == strtoull(line, NULL, 10);
    add(turns, object);
}

static int compare_objects(const void *a, const void *b)
{
    const struct bucket_turn_object *left = a, *right = b;
    return (left->turn.number > right->turn.number) - (left->turn.number < right->turn.number);
}

/* In place of what `turns` has from the number `from` on. */
static enum storage_status list_part(struct bucket_work *work, const char *folder, const char *part,
                                     uint64_t from, struct bucket_turns *turns)
{
    char *listing = NULL, *path = rclone_join(folder, part);
    const struct rclone_call call = {
        {"lsf", "--recursive", "--fast-list", "--files-only", "--format=sp"}, {path}, .listing = &listing};
    const enum storage_status status = rclone_run(work, &call);
    while (status == STORAGE_OK && turns->count > 0 && turns->items[turns->count - 1].turn.number >= from) {
        turns->count--;
    }
    const uint32_t kept_count = turns->count;
    for (char *rest = listing, *line; status == STORAGE_OK && (line = strsep(&rest, "\n")) != NULL;) {
        if (fnmatch(LISTED_LINE, line, FNM_EXTMATCH) == 0) {
            add_listed(turns, line);
        }
    }
    if (turns->count > kept_count) {
        qsort(turns->items + kept_count, turns->count - kept_count, sizeof *turns->items, compare_objects);
    }
    free(path);
    free(listing);
    return status;
}

enum storage_status bucket_turns_list(struct bucket_work *work, const char *folder,
                                      struct bucket_turns *turns)
{
    return list_part(work, folder, SUBFOLDER, 0, turns);
}

const struct bucket_turn_object *bucket_turns_last_index(const struct bucket_turns *turns)
{
    for (uint32_t i = turns->count; i-- > 0;) {
        if (turns->items[i].bytes != 0) {
            return &turns->items[i];
        }
    }
    return NULL;
}

static bool is_same(struct bucket_turn one, struct bucket_turn other)
{
    return one.number == other.number && one.token == other.token;
}

bool bucket_turns_have(const struct bucket_turns *turns, struct bucket_turn turn)
{
    for (uint32_t i = turns->count; i-- > 0 && turns->items[i].turn.number >= turn.number;) {
        if (is_same(turns->items[i].turn, turn)) {
            return true;
        }
    }
    return false;
}

bool bucket_turns_have_rival(const struct bucket_turns *turns, uint64_t from, struct bucket_turn own)
{
    for (uint32_t i = turns->count; i-- > 0 && turns->items[i].turn.number >= from;) {
        if (!is_same(turns->items[i].turn, own)) {
            return true;
        }
    }
    return false;
}

/* ---- writing ------------------------------------------------------------------------------------- */

static enum storage_status write_object(struct bucket_work *work, const char *folder,
                                        struct bucket_turn_object object, const char *text)
{
    char *path = bucket_turns_path(folder, &object);
    const enum storage_status status = rclone_write_text(work, path, text);
    free(path);
    return status;
}

/* Objects pile up only where nothing is deleted. There a rival's claim lasts as long as older ones do. So the
 * turn's own group tells all, if it still has an older turn. */
static enum storage_status list_after_claim(struct bucket_work *work, const char *folder,
                                            struct bucket_turns *turns, uint64_t number)
{
    const uint64_t first = number - number % GROUP_TURNS;
    if (turns->count > 2 * GROUP_TURNS && number != first) {
        char *group = allocate_format(SUBFOLDER "/" GROUP_NAME, number / GROUP_TURNS);
        const enum storage_status status = list_part(work, folder, group, first, turns);
        uint32_t at = turns->count;
        free(group);
        while (at > 0 && turns->items[at - 1].turn.number >= number) {
            at--;
        }
        if (status != STORAGE_OK || (at > 0 && turns->items[at - 1].turn.number >= first)) {
            return status;
        }
    }
    return bucket_turns_list(work, folder, turns);
}

enum storage_status bucket_turns_claim(struct bucket_work *work, const char *folder,
                                       struct bucket_turns *turns, struct bucket_turn turn)
{
    enum storage_status status = write_object(work, folder, (struct bucket_turn_object){.turn = turn}, "\n");
    status = status == STORAGE_OK ? list_after_claim(work, folder, turns, turn.number) : status;
    return status != STORAGE_OK || bucket_turns_have(turns, turn) ||
                   bucket_turns_have_rival(turns, turn.number, turn)
               ? status
               : BUCKET_FAIL(work, "the store does not list an object that was just written to %s", folder);
}

enum storage_status bucket_turns_write_index(struct bucket_work *work, const char *folder,
                                             struct bucket_turns *turns, struct bucket_turn turn,
                                             const char *text)
{
    const struct bucket_turn_object object = {turn, strlen(text), true};
    const enum storage_status status = write_object(work, folder, object, text);
    if (status == STORAGE_OK) {
        add(turns, object);
    }
    return status;
}

/* ---- removing ------------------------------------------------------------------------------------ */

/* The objects of earlier turns are old. */
static uint64_t find_first_kept(const struct bucket_turns *turns)
{
    uint32_t indexes_count = 0;
    for (uint32_t i = turns->count; i-- > 0;) {
        indexes_count += turns->items[i].bytes != 0;
        if (indexes_count == KEPT_INDEXES) {
            return turns->items[i].turn.number;
        }
    }
    return 0;
}

enum storage_status bucket_turns_remove_old(struct bucket_work *work, const char *folder,
                                            struct bucket_turns *turns)
{
    const uint64_t first_kept = find_first_kept(turns);
    struct byte_buffer names = {0};
    uint32_t count = 0;
    for (;
         count < BUCKET_REMOVALS_MAX && count < turns->count && turns->items[count].turn.number < first_kept;
         count++) {
        append_name(&names, &turns->items[count]);
        text_append(&names, "\n");
    }
    char *path = rclone_join(folder, SUBFOLDER);
    const struct rclone_call call = {{"delete"}, {path}, .names = text_c_string(&names)};
    enum storage_status status = count == 0 ? STORAGE_OK : rclone_run(work, &call);
    if (status == STORAGE_OK && count > 0) {
        if (turns->items[0].turn.number / GROUP_TURNS != turns->items[count].turn.number / GROUP_TURNS) {
            status =
                rclone_run(work, &(struct rclone_call){.words = {"rmdirs", "--leave-root"}, .paths = {path}});
        }
        turns->count -= count;
        memmove(turns->items, turns->items + count, turns->count * sizeof *turns->items);
    }
    free(path);
    byte_buffer_deinit(&names);
    return status;
}
