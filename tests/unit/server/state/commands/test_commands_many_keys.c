/* test_commands_many_keys.c: a read of very many keys notices that it is long, even if none exists. */
#include "commands_testing.h"
#include "map_internal.h"
#include "map_pace.h"
#include "unit_test.h"

enum { KEYS = 2000, PAUSE_WORK = 100 * PACE_LOOKUP };

/* Else it would hold up the node until its last key, and only then move to a view. */
COMMANDS_TEST(it_stops_early_if_it_must_be_quick)
{
    static const char *const READS[][2] = {
        {"MGET", ""},        {"EXISTS", ""},          {"TOUCH", ""},           {"PFCOUNT", ""},
        {"SUNION", ""},      {"SINTER", ""},          {"SDIFF", ""},           {"ZUNION 2000", ""},
        {"ZINTER 2000", ""}, {"ZINTERCARD 2000", ""}, {"SINTERCARD 2000", ""}, {"ZDIFF 2000", ""},
        {"JSON.MGET", " $"}, {"XREAD STREAMS", ""},
    };
    struct commands_testing *testing = *state;
    struct map_store *store = testing->map->store;
    unsigned failed_count = 0;

    store->checks.pause_work = PAUSE_WORK;
    for (size_t i = 0; i < sizeof READS / sizeof *READS; i++) {
        struct map_task task = {.stop = TASK_GOES_ON, .is_quick = true};
        const uint64_t before = store->lookups_total;
        char line[KEYS * 2 + 32];
        char *end = stpcpy(line, READS[i][0]);

        for (int key = 0; key < KEYS; key++) {
            end = stpcpy(end, " 0");
        }
        (void)stpcpy(end, READS[i][1]);
        (void)map_set_task(testing->map, &task);
        (void)commands_run(testing, line);
        (void)map_set_task(testing->map, NULL);
        if (task.stop != TASK_TOO_LONG || store->lookups_total - before > KEYS / 4) {
            print_error("%s has not stopped\n", READS[i][0]);
            failed_count++;
        }
    }
    assert_int_equal(failed_count, 0);
}
