/* offline_force.c: `kvd force-new-cluster`: shows what a survivor has and what would be lost; with the word
 * that the operator has to add, makes it a cluster of its own (forced_cluster.h).
 *
 * The survivor may also be a folder of files that the node has given up (old_files.h).
 *
 * It is given the settings that the node is started with: they say which directory, and whose it must be.
 */
#include "offline.h"

#include "allocate.h"
#include "clock.h"
#include "data_directory.h"
#include "offline_survivor.h"
#include "old_files.h"
#include "startup.h"
#include "storage_error.h"
#include "storage_file.h"
#include "suspicion.h"
#include "time_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static const char CONSENT[] = "--accept-data-loss";

struct forcing {
    struct config *config;
    const char *from; /* the folder that the operator has chosen; NULL: none */
    struct data_directory *directory;
    struct repair_record repairs;
    struct old_folders folders;
    struct survivor live;
    struct survivor old;    /* the best of the old folders; without a folder: there is none */
    struct survivor failed; /* the last of them that is damaged, or else the last that has failed; the same */
    struct survivor next;
};

/* The usual advice about damage needs a majority, which is gone. */
static int fail(const char *where, const char *text, enum storage_status status)
{
    const struct storage_error found = storage_without_advice(text);
    /* A sentence of the storage names the place itself. */
    const bool has_place = strncmp(text, where, strlen(where)) == 0;
    (void)fflush(stdout);
    (void)fprintf(stderr, "kvd: force-new-cluster: %s%s%s. %sNothing was changed.\n", has_place ? "" : where,
                  has_place ? "" : ": ", found.text,
                  suspicion_is_raised_by(status)
                      ? "Use another surviving node, restore a backup, or save the sound keys with "
                        "kvd salvage FILE. "
                      : "");
    return suspicion_is_raised_by(status) ? REPLICA_EXIT_CORRUPT : REPLICA_EXIT_START;
}

/* ---- what there is ------------------------------------------------------------------------------- */

/* Opening would make a directory, and a log in it, where there is none. */
static enum storage_status open_directory(struct forcing *forcing, struct storage_error *error)
{
    static const char *const SIGNS[] = {"log/data.mdb", REPAIR_RECORD_FILE, REPAIR_OLD_FILES};
    const char *data = forcing->config->data;
    enum storage_status status = STORAGE_OK;
    bool is_there = false;
    for (size_t i = 0; i < sizeof SIGNS / sizeof *SIGNS && status == STORAGE_OK && !is_there; i++) {
        char *path = allocate_format("%s/%s", data, SIGNS[i]);
        status = storage_find(path, &is_there, error);
        free(path);
    }
    if (status == STORAGE_OK && !is_there) {
        return storage_fail(error, STORAGE_INCOMPATIBLE,
                            "there is no data of a node here; see the setting data");
    }
    status = status != STORAGE_OK ? status : data_directory_open(data, &forcing->directory, error);
    status = status != STORAGE_OK ? status : repair_record_read(data, &forcing->repairs, error);
    /* A move that a crash has interrupted leaves log and map in two places. Any start finishes it, too. */
    status = status != STORAGE_OK ? status : repair_record_move_files(data, &forcing->repairs, error);
    return status != STORAGE_OK ? status : old_files_list(data, &forcing->folders, error);
}

static bool follows_disk(const struct forcing *forcing)
{
    return forcing->config->set_id == 0 ||
           repair_record_has_other_id(&forcing->repairs, forcing->config->set_id);
}

static void examine(const struct forcing *forcing, const char *old_folder, struct raft_entry_id wanted_after,
                    struct survivor *survivor)
{
    const struct survivor_order order = {forcing->config, &forcing->repairs, old_folder, wanted_after};
    offline_survivor_examine(&order, survivor);
    const uint64_t node_id = survivor->found.identity.node_id;
    if (node_id != 0 && node_id != forcing->config->id && !follows_disk(forcing)) {
        survivor->is_empty = false;
        survivor->status =
            storage_fail(&survivor->error, STORAGE_INCOMPATIBLE,
                         "it belongs to node %" PRIu64 ", and by the settings this is node %" PRIu64
                         ": give the settings with which the node is started",
                         node_id, forcing->config->id);
    }
}

static void print_folder(const struct survivor *survivor, const char *title)
{
    const struct forced_cluster *found = &survivor->found;
    if (survivor->status == STORAGE_OK) {
        (void)printf("%s %s: node %" PRIu64 ", ends at entry %" PRIu64 " of term %" PRIu64 "\n", title,
                     survivor->folder, found->identity.node_id, found->last.index, found->last.term);
    } else if (survivor->is_empty) {
        (void)printf("%s %s: no data\n", title, survivor->folder);
    } else {
        (void)printf("%s %s: cannot be used: %s\n", title, survivor->folder,
                     storage_without_advice(survivor->error.text).text);
    }
}

/* Of those that reach further than the files in use, or the one that the operator has named. */
static void find_best_old(struct forcing *forcing)
{
    const struct survivor *live = &forcing->live;
    struct survivor *next = &forcing->next;
    const bool beats_live = live->status == STORAGE_OK && forcing->from == NULL;
    struct raft_entry_id best = beats_live ? live->found.last : (struct raft_entry_id){0};
    if (forcing->from == NULL) {
        print_folder(live, "files in use");
    }
    for (uint32_t i = forcing->folders.count; i-- > 0;) {
        const char *folder = forcing->folders.paths[i];
        if (forcing->from != NULL && !old_files_is_named(forcing->config->data, folder, forcing->from)) {
            continue;
        }
        examine(forcing, folder, best, next);
        print_folder(next, "old files in");
        const bool is_foreign =
            beats_live && memcmp(next->found.identity.cluster_id, live->found.identity.cluster_id,
                                 sizeof live->found.identity.cluster_id) != 0;
        if (next->is_checked && next->status == STORAGE_OK && !is_foreign &&
            offline_survivor_is_after(next->found.last, best)) {
            forcing->old = *next;
            best = next->found.last;
        } else if (next->status != STORAGE_OK && (!next->is_empty || forcing->from != NULL) &&
                   !suspicion_is_raised_by(forcing->failed.status)) {
            forcing->failed = *next;
        }
    }
    (void)putchar('\n');
}

/* ---- telling ------------------------------------------------------------------------------------- */

static bool is_standby(const struct forced_cluster *found)
{
    const struct replica_member *self = members_find_const(&found->members, found->identity.node_id);
    return self != NULL && self->goal == MEMBER_GOAL_STANDBY;
}

static const char *part_of(const struct forced_cluster *found)
{
    switch (raft_membership_find(&found->membership, found->identity.node_id)) {
    case RAFT_MEMBER_VOTER:
    case RAFT_MEMBER_OUTGOING:
        return "a voter";
    case RAFT_MEMBER_LEARNER:
        return is_standby(found) ? "a standby" : "a learner: it may lack much";
    case RAFT_MEMBER_NONE:
        break;
    }
    return "no member any more: it was removed, and may lack much";
}

static void print_others(const struct forced_cluster *found)
{
    raft_node_id ids[RAFT_NODES_MAX];
    uint32_t count = raft_membership_list(&found->membership, ids);
    const char *between = "";
    for (uint32_t i = 0; i < count; i++) {
        if (ids[i] != found->identity.node_id) {
            (void)printf("%s%" PRIu64, between, ids[i]);
            between = ", ";
        }
    }
}

static void print_found(const struct survivor *survivor)
{
    const struct forced_cluster *found = &survivor->found;
    const struct log_identity *identity = &found->identity;
    (void)printf("node %" PRIu64 ", data directory %s\n", identity->node_id, survivor->folder);
    (void)printf("  cluster            %016" PRIx64 "%016" PRIx64 "\n", identity->cluster_id[0],
                 identity->cluster_id[1]);
    (void)printf("  this node is       %s\n", part_of(found));
    (void)printf("  other members      ");
    print_others(found);
    (void)printf("\n  its log ends at    entry %" PRIu64 " of term %" PRIu64 "\n", found->last.index,
                 found->last.term);
    (void)printf("  known as committed up to entry %" PRIu64 "\n", found->commit);
    (void)printf("  in its data file   up to entry %" PRIu64 ", %" PRIu64 " keys then\n", found->applied,
                 found->key_count);
}

static void print_what_it_means(const struct forced_cluster *found)
{
    (void)printf("\nforce-new-cluster makes this node a cluster of its own, with a new id and no other "
                 "member. It keeps "
                 "all\nthat is in its log.\n");
    (void)printf("- Acknowledged writes after entry %" PRIu64 ", if there are any, are LOST.\n",
                 found->last.index);
    if (found->complete_ms != 0) {
        char moment[TIME_TEXT_BYTES];
        (void)printf("- It has every write that was acknowledged before %s, by the leader's clock.\n",
                     time_text_milliseconds(found->complete_ms, moment));
    }
    if (found->last.index > found->commit) {
        (void)printf("- The entries after %" PRIu64 " are kept, though they may not have been committed. "
                     "They may hold\n  writes whose clients were never told OK.\n",
                     found->commit);
    }
    (void)printf("- The other members (");
    print_others(found);
    (void)printf(") stop for good as soon as they reach this node, also if they have a\n  leader. They keep "
                 "their files. Until then they serve the clients that reach them, and\n  this node will lack "
                 "those writes too.\n");
    (void)printf(
        "If members that make a majority can still be brought back, do that instead: nothing is lost then. "
        "Where\nseveral survive, ask each of them, and take the one whose log ends with the highest term, "
        "and of those\nthe one with the highest entry.\n");
}

static void print_warnings(const struct forcing *forcing, const struct survivor *survivor)
{
    if (survivor == &forcing->old) {
        (void)printf("\nThe node has given these files up. All their entries, keys and indexes were checked "
                     "now, and are\n"
                     "sound. But they may have LOST WRITES that the node had acknowledged, or belong to a "
                     "member that was\n"
                     "REPLACED while the cluster went on. They become the node's files again.\n");
    }
    if (survivor == &forcing->live && forcing->repairs.forgetful_log != 0) {
        (void)printf(
            "\nOther members have told this node that it has LOST WRITES which it had acknowledged.\n");
    }
    if (survivor->is_marked && forcing->repairs.bad_map == survivor->map_generation) {
        (void)printf("\nThe node has found this data damaged. All its entries, keys and indexes were checked "
                     "now, and are\n"
                     "sound. But if its log said that its digest differs from the others', it may hold WRONG "
                     "VALUES, which\n"
                     "no check of one node can show. Then prefer any other node, or a backup.\n");
    }
    if (suspicion_is_raised_by(forcing->failed.status)) {
        (void)printf("\nThe files in %s are damaged, and may reach further:\nkvd salvage FILE --from FOLDER "
                     "saves their sound keys.\n",
                     forcing->failed.folder);
    }
    if (forcing->folders.count > 0) {
        (void)printf("\nAll other files are kept in %s/" OLD_FILES_SET_ASIDE ", until you remove them.\n",
                     forcing->config->data);
    }
}

static void print_done(const struct forced_cluster *found, const struct forced_cluster_order *order)
{
    (void)printf("\nDone: node %" PRIu64 " is cluster %016" PRIx64 "%016" PRIx64
                 " now. Its log goes on after entry %" PRIu64 " of term %" PRIu64 ".\n",
                 found->identity.node_id, order->cluster_id[0], order->cluster_id[1], found->last.index + 1,
                 found->hard_state.term + 1);
    (void)printf(
        "This stays in its log for ever: each start says so, and RAFT STATUS (forced).\n"
        "Start it as always. The others join anew, each with an EMPTY data directory: kvd --id ID --join "
        "HOST:PORT ...\n"
        "With a password and no cluster secret, also announce each of them: kvcli add ID HOST:PORT\n");
}

/* ---- the command --------------------------------------------------------------------------------- */

static const struct replica_member *own_address(const struct config *config)
{
    for (uint32_t i = 0; i < config->members_count; i++) {
        if (config->members[i].node_id == config->id) {
            return &config->members[i];
        }
    }
    abort(); /* config_read() sees to it */
}

/* The next start must neither move these files away, nor remove old ones that nothing has replaced. */
static enum storage_status keep_live_files(struct forcing *forcing, struct storage_error *error)
{
    const char *data = forcing->config->data;
    enum storage_status status = old_files_remove_stand_in(data, error);
    status = status != STORAGE_OK ? status : old_files_set_aside(data, error);
    if (status == STORAGE_OK && (forcing->live.is_marked || forcing->repairs.forgetful_log != 0)) {
        forcing->repairs.bad_map = forcing->repairs.damaged_map = forcing->repairs.forgetful_log = 0;
        status = repair_record_store(data, &forcing->repairs, error);
    }
    return status;
}

static enum storage_status write_log(const struct forcing *forcing, const char *path,
                                     const struct survivor *survivor,
                                     const struct forced_cluster_order *order, struct storage_error *error)
{
    const struct log_store_options options = {.directory = path,
                                              .map_bytes = (size_t)forcing->config->log_map_bytes};
    struct log_store *log = NULL;
    enum storage_status status = log_store_open(&options, &log, error);
    status = status != STORAGE_OK ? status : forced_cluster_make(log, &survivor->found, order, error);
    log_store_close(log);
    return status;
}

/* The old log never becomes live as it is: a copy of it does, which is the new cluster's already. */
static enum storage_status take_back(struct forcing *forcing, const struct forced_cluster_order *order,
                                     struct storage_error *error)
{
    const struct config *config = forcing->config;
    const struct old_files_return files = {.data = config->data,
                                           .folder = forcing->old.folder,
                                           .map_generation = forcing->old.map_generation,
                                           .set_id = config->set_id,
                                           .now_s = order->time_ms / 1000};
    char *copy = old_files_copy_path(config->data);
    enum storage_status status = old_files_copy_log(config->data, files.folder, error);
    status = status != STORAGE_OK ? status : write_log(forcing, copy, &forcing->old, order, error);
    status = status != STORAGE_OK ? status : old_files_take_back(&files, &forcing->repairs, error);
    free(copy);
    return status;
}

static int make(struct forcing *forcing, const struct survivor *survivor)
{
    struct storage_error error = {0};
    if (follows_disk(forcing)) {
        config_follow_disk(forcing->config, &survivor->found.identity, false);
    }
    struct forced_cluster_order order = {.address = *own_address(forcing->config)};
    startup_random(order.cluster_id, sizeof order.cluster_id);
    order.time_ms = clock_read_ms(CLOCK_REALTIME);
    enum storage_status status =
        survivor == &forcing->old ? take_back(forcing, &order, &error) : keep_live_files(forcing, &error);
    if (status == STORAGE_OK && survivor == &forcing->live) {
        status = write_log(forcing, data_directory_log_path(forcing->directory), survivor, &order, &error);
    }
    if (status == STORAGE_OK) {
        print_done(&survivor->found, &order);
        return REPLICA_EXIT_OK;
    }
    if (status == STORAGE_FULL && forcing->folders.count == 0) {
        return fail("", error.text, status);
    }
    (void)fprintf(stderr, "kvd: force-new-cluster: %s. Ask again without %s to see what came of it.\n",
                  error.text, CONSENT);
    return REPLICA_EXIT_DISK;
}

/* Old files take the place of others that have data only if the operator names them. */
static int ask_for_choice(const struct forcing *forcing)
{
    if (forcing->live.status == STORAGE_OK) {
        (void)printf("The old files reach further than those in use. But the node has given them up: they "
                     "may have lost\n"
                     "writes, or belong to a member that was replaced. Choose one:\n  --from %s\n",
                     forcing->live.folder);
    } else {
        (void)printf("The files in use are damaged: kvd salvage FILE saves their sound keys. The old files "
                     "are sound, but\n"
                     "may lack much. To take those:\n");
    }
    (void)printf("  --from %s\n\nNothing was changed.\n", forcing->old.folder);
    return REPLICA_EXIT_USAGE;
}

static int decide(struct forcing *forcing, bool consents)
{
    const char *data = forcing->config->data;
    const struct survivor *live = &forcing->live;
    const bool names_old = forcing->from != NULL && !old_files_is_named(data, data, forcing->from);
    if (!names_old) {
        examine(forcing, NULL, (struct raft_entry_id){0}, &forcing->live);
    }
    const bool has_choice =
        live->status == STORAGE_OK || live->is_empty || suspicion_is_raised_by(live->status);
    if (names_old || (forcing->from == NULL && forcing->folders.count > 0 && has_choice)) {
        find_best_old(forcing);
    }
    if (forcing->old.folder != NULL && !names_old && !live->is_empty) {
        return ask_for_choice(forcing);
    }
    const bool blames_old = forcing->failed.folder != NULL && (names_old || live->is_empty);
    const struct survivor *chosen = forcing->old.folder != NULL ? &forcing->old
                                    : blames_old                ? &forcing->failed
                                                                : live;
    if (names_old && chosen == live) {
        return fail(forcing->from, "it is no folder of old files of this node", STORAGE_INCOMPATIBLE);
    }
    if (chosen->status != STORAGE_OK) {
        return fail(chosen->folder, chosen->error.text, chosen->status);
    }
    print_found(chosen);
    print_what_it_means(&chosen->found);
    print_warnings(forcing, chosen);
    if (consents) {
        return make(forcing, chosen);
    }
    (void)printf("\nNothing was changed. To do it, add %s.\n", CONSENT);
    return REPLICA_EXIT_USAGE;
}

static int force(struct config *config, const char *from, bool consents)
{
    struct forcing *forcing = allocate_zeroed(1, sizeof *forcing);
    struct storage_error error = {0};
    forcing->config = config;
    forcing->from = from;
    const enum storage_status status = open_directory(forcing, &error);
    const int code =
        status == STORAGE_OK ? decide(forcing, consents) : fail(config->data, error.text, status);
    if (status == STORAGE_OK) {
        (void)!old_files_remove_copy(config->data, &error);
    }
    old_files_deinit(&forcing->folders);
    data_directory_close(forcing->directory);
    free(forcing);
    return fflush(stdout) == 0 ? code : REPLICA_EXIT_START;
}

/* Takes the one word out that is no setting. */
static bool take_consent(int *count, char **arguments)
{
    bool found = false;
    int kept = 0;
    for (int i = 0; i < *count; i++) {
        if (strcmp(arguments[i], CONSENT) == 0) {
            found = true;
        } else {
            arguments[kept++] = arguments[i];
        }
    }
    *count = kept;
    return found;
}

int offline_force_new_cluster(int arguments_count, char **arguments, char *const *environment)
{
    static const char help[] = "kvd force-new-cluster [--from FOLDER] [--accept-data-loss] [settings]\n\n"
                               "For a node whose cluster has lost its majority for good. Give it the "
                               "settings that the node is started with:\n"
                               "it looks into the data directory, tells what would be lost, and changes "
                               "nothing unless --accept-data-loss is\n"
                               "there. It also offers the files that the node has moved to damaged/. --from "
                               "chooses a folder of those, or the\n"
                               "data directory itself.\n";
    struct config config;
    bool consents = take_consent(&arguments_count, arguments);
    const char *from = offline_take_option("--from", &arguments_count, arguments);
    int code;
    if (offline_read_settings(&config, arguments_count, arguments, environment, help, &code)) {
        code = force(&config, from, consents);
        config_deinit(&config);
    }
    return code;
}
