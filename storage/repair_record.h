/* repair_record.h: the file REPAIRS of a data directory. It says which files the node must not use,
 * which it has given up, and how often it was repaired. */
#ifndef REPAIR_RECORD_H
#define REPAIR_RECORD_H

#include "storage_status.h"

#include <stdbool.h>
#include <stdint.h>

#define REPAIR_RECORD_FILE "REPAIRS"
#define REPAIR_OLD_FILES   "damaged" /* a folder of data directories that were given up */
#define REPAIR_STAND_IN    "rejoin"  /* the log of a node that waits to be added again */
enum { REPAIRS_PER_DAY_MAX = 3 };

struct repair_record {
    uint64_t bad_map;                      /* the generation of a map that must never be served; 0: none */
    uint64_t logs_given_up, logs_moved;    /* if they differ, the files have to go to REPAIR_OLD_FILES */
    uint64_t set_id;                       /* the setting `id`, when the last log was given up */
    uint64_t is_put_off;                   /* only 0.6.0 sets it: the last log was not given up after all */
    uint64_t members;                      /* 1: the node is alone; 2: it is not; 0: as its settings say */
    uint64_t begun_s[REPAIRS_PER_DAY_MAX]; /* of the last repairs, since 1970, the latest first */
    /* Since version 2. */
    uint64_t damaged_map;   /* the generation of a map that must be checked before it is served; 0: none */
    uint64_t forgetful_log; /* tells the log that has lost writes from any other; 0: none */
    /* Since version 3. */
    uint64_t is_outdated; /* 1: damaged_map has given old values */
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

/* False: there were REPAIRS_PER_DAY_MAX in the last 24 hours. */
bool repair_record_allows_repair(const struct repair_record *record, uint64_t now_s);
/* Counts a repair, when its files are given up. The caller stores the record. */
void repair_record_count(struct repair_record *record, uint64_t now_s);

/* If a log was given up: moves it away with the maps, and the stand-in to its place. A crash in between does
 * no harm. */
enum storage_status repair_record_move_files(const char *directory, struct repair_record *record,
                                             struct storage_error *error) STORAGE_MUST_CHECK;

bool repair_record_has_old_files(const char *directory);
enum storage_status repair_record_remove_old_files(const char *directory,
                                                   struct storage_error *error) STORAGE_MUST_CHECK;

#endif
