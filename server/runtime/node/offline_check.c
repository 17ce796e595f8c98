/* offline_check.c: `kvd check`. It measures what a running node knows from its work. */
#include "allocate.h"
#include "clock.h"
#include "config_warnings.h"
#include "fitness.h"
#include "minimum.h"
#include "offline.h"
#include "own_machine.h"
#include "socket.h"
#include "startup.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timex.h>
#include <unistd.h>

enum {
    SYNCS_MAX = 101,
    SYNCING_US_MAX = 2000 * 1000,
    PAGE_BYTES = 4096,
    CONNECT_MS_MAX = 2000,
    EXIT_NOT_FIT = 1
};

static const char HELP[] =
    "usage: kvd check [--json] [settings]\n\n"
    "Says whether this machine is fit for a node with these settings. It times syncs where the data\n"
    "directory is, and a round trip to each address in join or cluster.\n"
    "Exit codes: 0 it is fit, 1 it is not, 2 the settings are wrong.\n";

static int compare_times(const void *one, const void *other)
{
    return (*(const uint64_t *)one > *(const uint64_t *)other) -
           (*(const uint64_t *)one < *(const uint64_t *)other);
}

/* The median. As in the log's journal, the page is overwritten. 0: errno says why not. */
static uint64_t time_syncs(int file)
{
    uint64_t times_us[SYNCS_MAX], total_us = 0;
    uint8_t page[PAGE_BYTES];
    size_t count = 0;

    while (count < SYNCS_MAX && total_us < SYNCING_US_MAX) {
        const uint64_t begun_us = clock_read_us(CLOCK_MONOTONIC);

        memset(page, (int)count + 1, sizeof page);
        if (pwrite(file, page, sizeof page, 0) < 0) {
            return 0;
        }
        times_us[count] = max_u64(1, clock_read_us(CLOCK_MONOTONIC) - begun_us);
        total_us += times_us[count++];
    }
    qsort(times_us, count, sizeof *times_us, compare_times);
    return times_us[count / 2];
}

/* The data directory need not exist yet, and is not created. */
static void examine_disk(struct fitness *fitness, const char *data)
{
    struct machine_facts *facts = &fitness->nodes[0].facts;
    char *copy = allocate_copy(data, strlen(data)), *directory = copy, path[PATH_MAX];

    while (access(directory, F_OK) != 0 && errno == ENOENT && strcmp(directory, ".") != 0) {
        directory = dirname(directory);
    }
    own_machine_examine(facts, directory);
    (void)snprintf(path, sizeof path, "%s/.kvd-check-XXXXXX", directory);
    const int file = mkostemp(path, O_DSYNC | O_CLOEXEC);

    facts->sync_us = file >= 0 && unlink(path) == 0 ? time_syncs(file) : 0;
    if (facts->sync_us == 0) {
        judgement_note(&fitness->findings, "cannot-write", 0, ADVICE_CHANGE_DATA_DIRECTORY,
                       "Nothing can be written in %s: %s.", directory, strerror(errno));
    }
    if (file >= 0) {
        (void)close(file);
    }
    free(copy);
}

/* Returns 0 or an errno. */
static int try_to_connect(const struct resolved_address *address)
{
    bool is_in_progress;
    struct pollfd wanted = {.fd = socket_connect(address, &is_in_progress), .events = POLLOUT};
    int error = ETIMEDOUT;

    if (wanted.fd < 0) {
        return errno;
    }
    if (poll(&wanted, 1, CONNECT_MS_MAX) == 1) {
        (void)getsockopt(wanted.fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
    }
    (void)close(wanted.fd);
    return error;
}

/* The members of a new cluster need not run yet: a refusal takes a round trip too. */
static void examine_link(struct fitness *fitness, const struct replica_member *member, bool must_run)
{
    struct machine_facts *facts = &fitness->nodes[0].facts;
    struct resolved resolved;
    int error = 0;

    resolver_resolve_now(member->bus_host, member->bus_port, false, &resolved);
    for (uint32_t i = 0; resolved.problem == 0 && i < resolved.count; i++) {
        const uint64_t begun_us = clock_read_us(CLOCK_MONOTONIC);

        error = try_to_connect(&resolved.addresses[i]);
        if (error == 0 || (error == ECONNREFUSED && !must_run)) {
            facts->round_trip_us = max_u64(facts->round_trip_us, clock_read_us(CLOCK_MONOTONIC) - begun_us);
            return;
        }
    }
    judgement_note(&fitness->findings, "member-unreachable", 0, ADVICE_CHECK_ADDRESS,
                   "%s:%u cannot be reached: %s.", member->bus_host, (unsigned)member->bus_port,
                   resolved.problem != 0 ? gai_strerror(resolved.problem) : strerror(error));
}

static void note_warning(void *findings, const char *event, const char *reason)
{
    judgement_note(findings, event, 0, ADVICE_NONE, "%s.", reason);
}

static void examine(struct fitness *fitness, struct config *config)
{
    char problem[CONFIG_TEXT_BYTES_MAX];

    fitness->count = 1;
    fitness->nodes[0].is_voter = config->replica.joins_as_standby == 0;
    config_open_to_others(config);
    if (!config_check_bus(config, problem, sizeof problem)) {
        note_warning(&fitness->findings, "bus-unprotected", problem);
    }
    examine_disk(fitness, config->data);
    own_machine_follow_settings(&fitness->nodes[0].facts, config, startup_clients_possible(config));
    for (uint32_t i = 0; i < config->joins_count; i++) {
        if (!config_is_own_address(config, &config->joins[i])) {
            examine_link(fitness, &config->joins[i], config->cluster[0] == '\0');
        }
    }
    for (uint32_t i = 0; i < config->members_count; i++) {
        if (config->members[i].node_id != config->id) {
            examine_link(fitness, &config->members[i], false);
        }
    }
    if (ntp_adjtime(&(struct timex){0}) == TIME_ERROR) {
        judgement_note(&fitness->findings, "clock-not-set", 0, ADVICE_RUN_TIME_SERVICE,
                       "The clock of this machine is not synchronized.");
    }
    config_find_warnings(config, &(struct config_facts){0}, note_warning, &fitness->findings);
    fitness_judge_machines(fitness);
}

int offline_check(int arguments_count, char **arguments, char *const *environment)
{
    struct byte_buffer report = {0};
    struct config config;
    int count = 0, code;

    for (int i = 0; i < arguments_count; i++) {
        if (strcmp(arguments[i], "--json") != 0) {
            arguments[count++] = arguments[i];
        }
    }
    if (!offline_read_settings(&config, count, arguments, environment, HELP, &code)) {
        return code;
    }
    struct fitness *fitness = allocate_zeroed(1, sizeof *fitness);

    examine(fitness, &config);
    fitness_write(fitness, count < arguments_count, &report);
    code = fitness->findings.problems_count == 0 ? REPLICA_EXIT_OK : EXIT_NOT_FIT;
    (void)fwrite(byte_buffer_front(&report), 1, byte_buffer_size(&report), stdout);
    byte_buffer_deinit(&report);
    free(fitness);
    config_deinit(&config);
    return fflush(stdout) == 0 ? code : REPLICA_EXIT_USAGE;
}
