/* test_config_id.c: `id auto`: which id a node goes by, and whether it forms a cluster, asks one, or is a
 * member. */
#include "config.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define CLUSTER "--cluster=1=a:1,2=b:1,3=c:1"

static bool read_settings(struct config *config, struct config_errors *errors, const char *where,
                          const char *whom)
{
    const char *const flags[] = {"kvd", "--id=auto", where, whom};
    char arguments[4][100], *pointers[5] = {NULL}, *environment[] = {NULL};
    enum config_request request;
    for (size_t i = 0; i < 4; i++) {
        (void)snprintf(arguments[i], sizeof arguments[i], "%s", flags[i]);
        pointers[i] = arguments[i];
    }
    return config_read(config, 4, pointers, environment, &request, errors);
}

static void end(struct config *config, struct config_errors *errors)
{
    config_deinit(config);
    config_errors_deinit(errors);
}

static void expect_error(const char *where, const char *whom, const char *words)
{
    struct config config;
    struct config_errors errors;
    assert_false(read_settings(&config, &errors, where, whom));
    assert_non_null(strstr(errors.text, words));
    end(&config, &errors);
}

/* What the node at b is to do, by what its disk knows. */
static void expect(const char *where, bool asks, const struct log_identity *identity, uint64_t id,
                   enum replica_id_source source, uint32_t members, uint32_t joins)
{
    struct config config;
    struct config_errors errors;
    assert_true(read_settings(&config, &errors, where, CLUSTER));
    config_follow_disk(&config, identity, !asks);
    config_follow_disk(&config, identity, asks); /* what was before does not count */
    assert_int_equal(config.id, id);
    assert_int_equal(config.id_source, source);
    assert_int_equal(config.members_count, members);
    assert_int_equal(config.joins_count, joins);
    bool is_there = false;
    for (uint32_t i = 0; i < members; i++) {
        is_there = is_there || (config.members[i].node_id == id &&
                                strcmp(config.members[i].bus_host, config.proposed.bus_host) == 0);
    }
    assert_true(is_there);
    end(&config, &errors);
}

TEST(a_new_node_forms_the_cluster_or_asks)
{
    const struct log_identity new = {.node_id = 9, .disk_id = 1};
    expect("--bus-listen=0.0.0.0:1@b:1", false, &new, 2, REPLICA_ID_PROPOSED, 3, 0);
    expect("--bus-listen=b:1", false, &new, 2, REPLICA_ID_PROPOSED, 3, 0);
    expect("--bus-listen=b:1", true, &new, 2, REPLICA_ID_WANTED, 1, 2);
    expect("--bus-listen=d:1", false, &new, INT64_MAX, REPLICA_ID_WANTED, 1, 3); /* not one of the first */
}

TEST(what_the_disk_knows_counts)
{
    struct log_identity identity = {.node_id = 2, .disk_id = 1, .formation = LOG_FORMATION_PREPARED};
    identity.members_count = 3;
    expect("--bus-listen=b:1", false, &identity, 2, REPLICA_ID_PROPOSED, 3, 0);
    identity.formation = LOG_FORMATION_FORMED;
    expect("--bus-listen=b:1", false, &identity, 2, REPLICA_ID_FIXED, 3, 0);
    identity.node_id = 3; /* it comes from another address, and needs those of the others */
    expect("--bus-listen=b:1", false, &identity, 3, REPLICA_ID_FIXED, 3, 0);
    expect("--bus-listen=d:1", false, &identity, 3, REPLICA_ID_FIXED, 3, 0);
    identity.node_id = 7;
    expect("--bus-listen=d:1", false, &identity, 7, REPLICA_ID_FIXED, 1, 3);
    identity.node_id = 2;
    identity.members_count = 0; /* it has joined */
    expect("--bus-listen=b:1", false, &identity, 2, REPLICA_ID_FIXED, 1, 2);
    identity.node_id = 7;
    expect("--bus-listen=b:1", false, &identity, 7, REPLICA_ID_FIXED, 1, 2);
    expect("--bus-listen=d:1", false, &identity, 7, REPLICA_ID_FIXED, 1, 3);
}

/* The settings were put right before the first start was over. */
TEST(an_id_that_was_never_agreed_on_does_not_count)
{
    const struct log_identity identity = {
        .node_id = 3, .disk_id = 1, .formation = LOG_FORMATION_PREPARED, .members_count = 3};
    expect("--bus-listen=b:1", false, &identity, 2, REPLICA_ID_PROPOSED, 3, 0);
    expect("--bus-listen=b:1", true, &identity, 2, REPLICA_ID_WANTED, 1, 2);
}

TEST(settings_that_cannot_tell_a_lost_disk_are_refused)
{
    struct config config;
    struct config_errors errors;
    expect_error("--bus-listen=0.0.0.0:1", CLUSTER, "auto needs bus-listen with the address");
    expect_error("--log-level=info", CLUSTER, "auto needs bus-listen with the address");
    expect_error("--bus-listen=a:1", "--cluster=1=a:1", "auto needs join, or two members");
    expect_error("--bus-listen=a:1", "--log-level=info", "auto needs join, or two members");
    assert_true(read_settings(&config, &errors, "--bus-listen=a:1", "--join=b:1"));
    assert_int_equal(config.joins_count, 1);
    end(&config, &errors);
}
