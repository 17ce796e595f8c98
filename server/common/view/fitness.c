/* fitness.c: see fitness.h. */
#include "fitness.h"

#include "json_text.h"
#include "minimum.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum {
    SYNC_US_MAX = 10 * 1000,
    /* What an election takes, and its share of election-timeout (docs/production.md). */
    ELECTION_ROUND_TRIPS = 5,
    ELECTION_SYNCS = 4,
    ELECTION_PERCENT = 55,
    VOTERS_MIN = 3,
    BACKUP_HOURS_MAX = 26,
    HOUR_MS = 3600 * 1000,
    WORD_BYTES_MAX = 32,
    LINE_BYTES_MAX = 1280,
};

static double in_ms(uint64_t us)
{
    return (double)us / 1000;
}

static const char *name_node(const struct fitness_node *node, char name[WORD_BYTES_MAX])
{
    (void)snprintf(name, WORD_BYTES_MAX, "node %" PRIu64, node->id);
    return node->id == 0 ? "this machine" : name;
}

/* ---- one machine --------------------------------------------------------------------------------- */

static bool is_local_disk(const char *filesystem)
{
    static const char *const NAMES[] = {"ext4", "xfs", "btrfs", "zfs", "f2fs"};

    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++) {
        if (strcmp(filesystem, NAMES[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void judge_speed(struct judgement *findings, const struct fitness_node *node, const char *name)
{
    const struct machine_facts *facts = &node->facts;
    const uint64_t election_ms =
        (ELECTION_ROUND_TRIPS * facts->round_trip_us + ELECTION_SYNCS * facts->sync_us) / 1000;

    if (facts->sync_us > SYNC_US_MAX) {
        judgement_note(findings, "slow-disk", node->id, ADVICE_USE_SSD,
                       "A sync takes %.1f ms on %s, and should take less than %d.", in_ms(facts->sync_us),
                       name, SYNC_US_MAX / 1000);
    }
    if (node->is_voter && facts->round_trip_us > facts->sync_us &&
        election_ms > facts->election_timeout_ms * ELECTION_PERCENT / 100) {
        judgement_note(findings, "slow-link", node->id, ADVICE_RAISE_TIMEOUTS,
                       "A round trip takes %.1f ms from %s, which needs an election-timeout of %" PRIu64
                       " ms.",
                       in_ms(facts->round_trip_us), name, election_ms * 100 / ELECTION_PERCENT);
    }
}

static void judge_machine(struct judgement *findings, const struct fitness_node *node)
{
    const struct machine_facts *facts = &node->facts;
    char buffer[WORD_BYTES_MAX];
    const char *name = name_node(node, buffer);

    if (facts->memory_bytes == 0) {
        judgement_note(findings, "not-checked", node->id, ADVICE_UPGRADE_NODE,
                       "The kvd of %s is too old to be checked.", name);
        return;
    }
    judge_speed(findings, node, name);
    if (!is_local_disk(facts->filesystem)) {
        judgement_note(findings, "unsafe-filesystem", node->id, ADVICE_USE_LOCAL_DISK,
                       "The data directory of %s is on a filesystem that may lose writes (%s).", name,
                       facts->filesystem);
    }
    if (facts->clients_possible < facts->clients_wanted) {
        judgement_note(findings, "few-files", node->id, ADVICE_RAISE_FILE_LIMIT,
                       "The limit of open files allows %s only %" PRIu64 " of %" PRIu64 " clients.", name,
                       facts->clients_possible, facts->clients_wanted);
    }
    if (facts->clear_ports > 0) {
        judgement_note(findings, "no-tls", node->id, ADVICE_USE_TLS,
                       "%" PRIu64 " of the ports of %s can be reached from the network without TLS.",
                       facts->clear_ports, name);
    }
    if (facts->lacks_role_port != 0) {
        judgement_note(
            findings, "no-role-port", node->id, ADVICE_SET_ROLE_PORT,
            "There is a Sentinel port on %s, but no role port. StackExchange.Redis then leaks sockets.",
            name);
    }
}

void fitness_judge_machines(struct fitness *fitness)
{
    for (uint32_t i = 0; i < fitness->count; i++) {
        judge_machine(&fitness->findings, &fitness->nodes[i]);
    }
}

/* ---- the cluster --------------------------------------------------------------------------------- */

static bool are_one_machine(const struct machine_facts *one, const struct machine_facts *other)
{
    return one->boot_hash != 0 && other->boot_hash != 0
               ? one->boot_hash == other->boot_hash
               : one->host_hash != 0 && one->host_hash == other->host_hash;
}

static void compare_with_others(struct fitness *fitness, const struct fitness_node *node)
{
    const struct fitness_node *neighbour = NULL;
    uint64_t most_bytes = 0;

    for (const struct fitness_node *other = fitness->nodes; other < fitness->nodes + fitness->count;
         other++) {
        most_bytes = max_u64(most_bytes, other->facts.memory_bytes);
        if (neighbour == NULL && other < node && other->is_voter &&
            are_one_machine(&other->facts, &node->facts)) {
            neighbour = other;
        }
    }
    if (neighbour != NULL && node->is_voter) {
        judgement_note(&fitness->findings, "shared-machine", node->id, ADVICE_MOVE_VOTER,
                       "The voters %" PRIu64 " and %" PRIu64 " run on one machine, and will fail together.",
                       neighbour->id, node->id);
    }
    if (node->facts.memory_bytes != 0 && node->facts.memory_bytes < most_bytes / 4 * 3) {
        judgement_note(&fitness->findings, "less-memory", node->id, ADVICE_EVEN_OUT_MEMORY,
                       "Node %" PRIu64 " has %" PRIu64 " MiB of memory, and another one has %" PRIu64 ".",
                       node->id, node->facts.memory_bytes >> 20, most_bytes >> 20);
    }
}

void fitness_judge_cluster(struct fitness *fitness, uint32_t voters_count, uint64_t backup_age_ms,
                           bool has_bucket)
{
    struct judgement *findings = &fitness->findings;

    for (uint32_t i = 0; i < fitness->count; i++) {
        compare_with_others(fitness, &fitness->nodes[i]);
    }
    if (voters_count < VOTERS_MIN) {
        judgement_note(findings, "few-voters", 0, ADVICE_ADD_VOTERS, "The cluster stops if one voter fails.");
    }
    if (backup_age_ms == UINT64_MAX) {
        judgement_note(findings, "no-backup", 0, has_bucket ? ADVICE_CHECK_UPLOADS : ADVICE_SEND_BACKUPS,
                       "No backup is known to have left its machine.");
    } else if (backup_age_ms > (uint64_t)BACKUP_HOURS_MAX * HOUR_MS) {
        judgement_note(findings, "old-backup", 0, ADVICE_CHECK_BACKUPS,
                       "The last backup that has left its machine is %" PRIu64 " hours old.",
                       backup_age_ms / HOUR_MS);
    }
}

/* ---- the report ---------------------------------------------------------------------------------- */

static void print(struct byte_buffer *to, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void print(struct byte_buffer *to, const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    byte_buffer_append(to, line, strlen(line));
}

static void print_time(struct byte_buffer *to, uint64_t us)
{
    if (us == 0) {
        print(to, "%12s", "-");
    } else {
        print(to, "%9.2f ms", in_ms(us));
    }
}

static void write_text(const struct fitness *fitness, struct byte_buffer *to)
{
    const uint32_t count = fitness->findings.problems_count;
    char name[WORD_BYTES_MAX];

    print(to, "%24s%12s%12s%9s  %s\n", "SYNC", "ROUND TRIP", "MEMORY", "CLIENTS", "FILESYSTEM");
    for (const struct fitness_node *node = fitness->nodes; node < fitness->nodes + fitness->count; node++) {
        print(to, "%-12s", name_node(node, name));
        print_time(to, node->facts.sync_us);
        print_time(to, node->facts.round_trip_us);
        print(to, "%8" PRIu64 " MiB%9" PRIu64 "  %s\n", node->facts.memory_bytes >> 20,
              node->facts.clients_possible, node->facts.filesystem);
    }
    print(to, "\n");
    for (uint32_t i = 0; i < count; i++) {
        const struct judgement_problem *finding = &fitness->findings.problems[i];

        print(to, "%s: %s%s%s\n", finding->code, finding->text, finding->advice[0] != '\0' ? " " : "",
              finding->advice);
    }
    if (count == 0) {
        print(to, "Fit for production.\n");
    } else {
        print(to, "Not fit for production: %" PRIu32 " finding%s.\n", count, count == 1 ? "" : "s");
    }
}

static void write_json(const struct fitness *fitness, struct json_text *json)
{
    json_text_open(json, NULL, '{');
    json_text_add_bool(json, "fit", fitness->findings.problems_count == 0);
    json_text_open(json, "findings", '[');
    for (uint32_t i = 0; i < fitness->findings.problems_count; i++) {
        json_text_open(json, NULL, '{');
        judgement_write_problem(json, &fitness->findings.problems[i]);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
    json_text_open(json, "nodes", '[');
    for (const struct fitness_node *node = fitness->nodes; node < fitness->nodes + fitness->count; node++) {
        const struct machine_facts *facts = &node->facts;

        json_text_open(json, NULL, '{');
        json_text_add_known(json, "id", node->id != 0, node->id);
        json_text_add_known(json, "sync_us", facts->sync_us != 0, facts->sync_us);
        json_text_add_known(json, "round_trip_us", facts->round_trip_us != 0, facts->round_trip_us);
        json_text_add_known(json, "memory_bytes", facts->memory_bytes != 0, facts->memory_bytes);
        json_text_add_known(json, "clients_max", facts->memory_bytes != 0, facts->clients_possible);
        json_text_add_text(json, "filesystem", facts->filesystem);
        json_text_close(json, '}');
    }
    json_text_close(json, ']');
    json_text_close(json, '}');
}

void fitness_write(const struct fitness *fitness, bool as_json, struct byte_buffer *to)
{
    if (as_json) {
        write_json(fitness, &(struct json_text){.to = to});
        print(to, "\n");
    } else {
        write_text(fitness, to);
    }
}
