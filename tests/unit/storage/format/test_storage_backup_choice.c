/* test_storage_backup_choice.c: the ranks of backups, and the one that a restore takes. */
#include "backup_choice.h"
#include "backup_ranks.h"
#include "backup_testing.h"
#include "unit_test.h"

#include <time.h>

#define LATEST UINT64_MAX
enum { NONE = 0, REFUSED = 1 }; /* in place of an entry */

static struct archive_backup backup_of(uint64_t cluster, uint64_t entry, uint64_t seconds)
{
    const uint64_t ms = seconds * 1000;
    return (struct archive_backup){.asked_ms = ms,
                                   .summary = {.head = {.cluster_id = {cluster}, .created_ms = ms},
                                               .applied_index = entry,
                                               .log_time_ms = ms}};
}

static void add(struct archive_directory *files, uint64_t cluster, uint64_t entry, uint64_t seconds)
{
    const struct archive_backup backup = backup_of(cluster, entry, seconds);
    archive_directory_add_backup(files, &backup);
}

static uint64_t choose(const struct archive_directory *files, uint64_t seconds)
{
    const uint64_t until_ms = seconds == LATEST ? LATEST : seconds * 1000;
    const struct archive_backup *chosen = NULL;
    struct storage_error error = {{0}};
    const enum storage_status status =
        files->logs_count == 0 ? backup_choice_make_alone(files, until_ms, &chosen, &error)
                               : backup_choice_make_in_archive(files, until_ms, UINT64_MAX, &chosen, &error);
    return status != STORAGE_OK ? REFUSED : chosen == NULL ? NONE : chosen->summary.applied_index;
}

/* A new file, ranked as backup_ranks_read() would. */
static void arrive(struct backup_ranks *ranks, uint64_t cluster, uint64_t entry, uint64_t seconds)
{
    struct archive_backup backup = backup_of(cluster, entry, seconds);
    backup.rank = backup_ranks_for_reader(&ranks->noted, &backup);
    archive_directory_add_backup(&ranks->files, &backup);
}

TEST(test_a_date_that_contradicts_the_order_decides_nothing)
{
    struct archive_directory files = {0};
    add(&files, 7, 10, 100);
    add(&files, 7, 20, 450); /* its clock was ahead, or that of the next was behind */
    add(&files, 7, 30, 300);
    add(&files, 7, 40, 500);
    assert_int_equal(choose(&files, 50), NONE);
    assert_int_equal(choose(&files, 250), REFUSED);
    assert_int_equal(choose(&files, 350), REFUSED);
    assert_int_equal(choose(&files, 500), 40);
    assert_int_equal(choose(&files, LATEST), 40);
    archive_directory_add_log(&files, 11, 40); /* its times can decide */
    assert_int_equal(choose(&files, 350), 10);
    assert_int_equal(choose(&files, 460), 20);
    archive_directory_deinit(&files);
}

TEST(test_a_date_in_the_future_is_wrong_and_casts_no_doubt_on_others)
{
    struct archive_directory files = {0};
    add(&files, 7, 10, (uint64_t)time(NULL) + 3600);
    assert_int_equal(choose(&files, 250), REFUSED);
    add(&files, 7, 20, 300);
    assert_int_equal(choose(&files, 350), 20);
    archive_directory_add_log(&files, 11, 20);
    assert_int_equal(choose(&files, 250), REFUSED);
    assert_int_equal(choose(&files, 350), 20);
    archive_directory_deinit(&files);
}

/* A download has only the chosen backup, and a restore refuses one that was made after its moment. */
TEST(test_an_idle_archive_begins_with_a_backup_that_was_made_before_the_moment)
{
    struct archive_directory files = {0};
    struct archive_backup late = backup_of(7, 10, 100);
    const struct archive_backup *chosen = NULL;
    struct storage_error error;
    late.asked_ms = 200000;
    late.summary.head.created_ms = 200300;
    add(&files, 7, 10, 100);
    archive_directory_add_backup(&files, &late);
    assert_int_equal(backup_choice_make_in_archive(&files, 200100, UINT64_MAX, &chosen, &error), STORAGE_OK);
    assert_ptr_equal(chosen, &files.backups[0]);
    archive_directory_deinit(&files);
}

TEST(test_the_later_upload_wins_between_clusters_but_not_within_one)
{
    struct backup_ranks ranks = {0};
    arrive(&ranks, 7, 50, 100);
    backup_ranks_note_upload(&ranks, NULL);
    arrive(&ranks, 8, 20, 200);
    assert_int_equal(choose(&ranks.files, LATEST), REFUSED);
    backup_ranks_note_upload(&ranks, NULL);
    assert_int_equal(choose(&ranks.files, LATEST), 20);
    arrive(&ranks, 7, 40, 90);
    backup_ranks_note_upload(&ranks, NULL);
    assert_int_equal(choose(&ranks.files, LATEST), 20);
    assert_int_equal(choose(&ranks.files, 150), 50);
    arrive(&ranks, 7, 60, 300); /* the first cluster is in use again */
    backup_ranks_note_upload(&ranks, NULL);
    assert_int_equal(choose(&ranks.files, LATEST), 60);
    backup_ranks_deinit(&ranks);
}

TEST(test_only_a_cluster_that_is_behind_its_backup_counts_as_put_back)
{
    for (uint64_t reached = 49; reached <= 50; reached++) {
        struct backup_ranks ranks = {0};
        arrive(&ranks, 7, 50, 100);
        backup_ranks_note_upload(&ranks, NULL);
        arrive(&ranks, 7, 20, 200);
        assert_non_null(backup_ranks_find_doubtful(&ranks));
        backup_ranks_note_upload(&ranks, &(struct running_cluster){{7}, reached});
        assert_int_equal(choose(&ranks.files, LATEST), reached < 50 ? 20 : 50);
        backup_ranks_deinit(&ranks);
    }
}
