/* repair_record.h: the file REPAIRS of a data directory. It says which files the node has given up, so that
 * no later start uses them, and how often that has happened. */
#ifndef REPAIR_RECORD_H
#define REPAIR_RECORD_H

#include "storage_status.h"

#include <stdbool.h>
#include <stdint.h>

#define REPAIR_RECORD_FILE "REPAIRS"
#define REPAIR_OLD_FILES   "damaged" /* a folder of data directories that were given up */
enum { REPAIRS_PER_DAY_MAX = 3 };

struct repair_record {
    uint64_t bad_map;                      /* the generation of a map that is damaged; 0: none */
    uint64_t logs_given_up, logs_moved;    /* if they differ, the files have to go to REPAIR_OLD_FILES */
    uint64_t set_id;                       /* the setting `id`, when the last log was given up */
    uint64_t is_put_off;                   /* the last damage came after too many repairs */
    uint64_t members;                      /* 1: the node is alone; 2: it is not; 0: as its settings say */
    uint64_t begun_s[REPAIRS_PER_DAY_MAX]; /* of the last repairs, since 1970, the latest first */
};

/* All zero, if there is no such file. The caller holds the directory's lock, here and below. */
enum storage_status repair_record_read(const char *directory, struct repair_record *record,
                                       struct storage_error *error) STORAGE_MUST_CHECK;

uint64_t repair_record_count_recent(const struct repair_record *record, uint64_t now_s);

enum storage_status repair_record_store(const char *directory, const struct repair_record *record,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

/* The node with this setting `id` has given up its log, and with it that id. */
static inline bool repair_record_has_other_id(const struct repair_record *record, uint64_t set_id)
{
    return record->logs_moved > 0 && record->set_id == set_id;
}

/* Counts a repair, and stores the record. STORAGE_CORRUPT: there were too many. */
enum storage_status repair_record_begin(const char *directory, struct repair_record *record, uint64_t now_s,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

/* If a log was given up: moves it away, with the maps. A crash in between does no harm. */
enum storage_status repair_record_move_files(const char *directory, struct repair_record *record,
                                             struct storage_error *error) STORAGE_MUST_CHECK;

bool repair_record_has_old_files(const char *directory);
enum storage_status repair_record_remove_old_files(const char *directory,
                                                   struct storage_error *error) STORAGE_MUST_CHECK;

#endif
