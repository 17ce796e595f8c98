/* json_work.c: see json_work.h. */
#include "json_work.h"

const char JSON_ERROR_STOPPED[] = "ERR the document cannot be read";
const char JSON_ERROR_MEMORY[] = "ERR the document needs too much memory";

void json_work_locate(struct json_work *work, const uint8_t *text)
{
    if (work->fault == NULL) {
        return;
    }
    uint32_t line = 1, column = 1;
    for (const uint8_t *at = text; at < work->fault; at++) {
        line += *at == '\n';
        column = *at == '\n' ? 1 : column + ((*at & 0xc0) != 0x80);
        if ((at + 1 - text) % PACE_SLICE == 0) {
            (void)pace_note(work->pace, PACE_SLICE);
        }
    }
    work->line = line;
    work->column = column;
}

bool json_work_report(struct json_work *work)
{
    const uint64_t bytes = work->unreported - work->saved;
    work->done += work->unreported;
    work->spent += bytes;
    work->unreported = work->saved = 0;
    if (work->done > JSON_WORK_MAX) {
        return json_work_fail(work,
                              "ERR the command would scan more than 1 GiB of JSON: use a narrower path");
    }
    return pace_note(work->pace, bytes) ? work->error == NULL : json_work_fail(work, JSON_ERROR_STOPPED);
}

bool json_work_take(struct json_work *work, uint64_t bytes)
{
    if (bytes > work->memory_left) {
        return json_work_fail(work, JSON_ERROR_MEMORY);
    }
    work->memory_left -= bytes;
    if (work->kept_bytes != NULL) {
        *work->kept_bytes += bytes;
    }
    return work->error == NULL;
}

void json_work_give_back(struct json_work *work, uint64_t bytes)
{
    bytes = work->error == NULL ? bytes : 0; /* they may never have been taken */
    work->memory_left += bytes;
    if (work->kept_bytes != NULL) {
        *work->kept_bytes -= bytes;
    }
}

bool json_work_sort(struct json_work *work, void *items, size_t count, size_t size,
                    int (*compare)(const void *, const void *))
{
    if (count > 1 && json_work_add(work, count * 2 * JSON_STEP_WORK) &&
        json_work_take(work, count / 2 * size)) {
        json_work_give_back(work, count / 2 * size);
        return pace_sort(work->pace, items, count, size, compare) || json_work_fail(work, JSON_ERROR_STOPPED);
    }
    return work->error == NULL;
}
