/* disk_faults.h: one random fault in a file, and a child that looks at the outcome. */
#ifndef DISK_FAULTS_H
#define DISK_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

enum fault_outcome { FAULT_FOUND = 6, FAULT_HARMLESS = 20, FAULT_WRONG }; /* the first is kvd's exit code */

/* A flipped bit, a page of zeros, a page in the wrong place, or a file that is cut short. Most bits are those
 * of the pages' structure, which no checksum covers. */
void disk_faults_damage(const char *path, uint64_t *random);

/* One page that differs in `older`, an earlier copy of the file, gets that content again. Mostly it is a page
 * whose head looks right. */
void disk_faults_keep_old_page(const char *path, const char *older, uint64_t *random);

/* The files of a folder. */
void disk_faults_copy(const char *from, const char *to);

/* KVD_TEST_FAULTS, if that is set. */
uint64_t disk_faults_count(uint64_t usual);

/* Calls look() in a child for each of `count` seeds, or only for KVD_TEST_SEED. The test
 * fails at a wrong answer, and at a crash that kvd would not take for damage. */
void disk_faults_try_all(enum fault_outcome (*look)(void *context, uint64_t seed), void *context,
                         uint64_t count);

#endif
