/* test_http_status_json.c: /status.json, as programs read it, with any text in it. */
#include "status_json.h"

#include "json_text.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char *end_text(struct byte_buffer *text)
{
    byte_buffer_append(text, "", 1);
    char *copy = strdup((const char *)byte_buffer_front(text));
    assert_non_null(copy);
    byte_buffer_deinit(text);
    return copy;
}

TEST(texts_stay_texts)
{
    struct byte_buffer text = {0};
    struct json_text json = {.to = &text};
    json_text_open(&json, NULL, '{');
    json_text_add_text(&json, "a",
                       "\"\\</script>\x01\n\x7f\xff"
                       "ü");
    json_text_open(&json, "b", '[');
    json_text_add_text(&json, NULL, "");
    json_text_add_number(&json, NULL, UINT64_MAX);
    json_text_add_known(&json, NULL, false, 7);
    json_text_open(&json, NULL, '{');
    json_text_close(&json, '}');
    json_text_close(&json, ']');
    json_text_add_bool(&json, "c", false);
    json_text_close(&json, '}');
    char *written = end_text(&text);
    assert_string_equal(written,
                        "{\"a\":\"\\\"\\\\</script>??????\",\"b\":[\"\",18446744073709551615,null,{}],"
                        "\"c\":false}");
    free(written);
}

static struct node_view *make_view(void)
{
    struct node_view *view = calloc(1, sizeof *view);
    assert_non_null(view);
    view->node_id = 2;
    view->leader_id = 3;
    view->wall_clock_ms = 1798000000000;
    view->version = "0.1.0";
    view->membership = "stable";
    view->warnings = "";
    view->formed = view->state_ok = true;
    view->commit_index = 100;
    view->applied_index = 90;
    view->key_count = 5;
    view->data_bytes = 4000;
    view->buffer_bytes = 96;
    strcpy(view->cluster_id, "0123456789abcdef0123456789abcdef");
    return view;
}

static struct node_view_member *add_member(struct node_view *view, uint64_t id, const char *host)
{
    struct node_view_member *member = &view->members[view->members_count++];
    *member = (struct node_view_member){
        .node_id = id, .kind = "voter", .connected = true, .disk_known = true, .port = 7000};
    (void)snprintf(member->host, sizeof member->host, "%s", host);
    member->is_leader = id == view->leader_id;
    member->is_self = id == view->node_id;
    return member;
}

static char *write_status(const struct node_view *view)
{
    struct verdict *verdict = calloc(1, sizeof *verdict);
    struct byte_buffer text = {0};
    assert_non_null(verdict);
    verdict_make(verdict, view);
    status_json_write(&text, view, verdict);
    free(verdict);
    return end_text(&text);
}

static void expect_part(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("no %s in %s", part, text);
    }
}

TEST(the_whole_form)
{
    struct node_view *view = make_view();
    (void)add_member(view, 3, "fd00::3"); /* the leader comes first */
    struct node_view_member *self = add_member(view, 2, "node2");
    self->vitals = (struct node_view_vitals){.known = true,
                                             .version = "0.1.0",
                                             .http_host = "node2",
                                             .http_port = 8000,
                                             .disk_free_bytes = 1,
                                             .data_bytes = 2,
                                             .clients = 3,
                                             .reads_per_second = 4,
                                             .writes_per_second = 5};
    struct node_view_member *learner = add_member(view, 4, "");
    learner->port = 0;
    learner->kind = "learner";
    learner->snapshot_keys = 10;
    learner->snapshot_keys_total = 100;
    learner->snapshot_bytes = 1000;
    char *text = write_status(view);
    assert_string_equal(
        text,
        "{\"time_ms\":1798000000000,\"node\":2,\"cluster\":\"0123456789abcdef0123456789abcdef\","
        "\"version\":\"0.1.0\",\"state\":\"warning\",\"summary\":\"Node 4 is still loading the "
        "data.\",\"advice\":\"\",\"judged_by\":2,"
        "\"problems\":[{\"severity\":\"warning\",\"code\":\"loading\",\"node\":4,"
        "\"text\":\"Node 4 is still loading the "
        "data.\",\"advice\":\"\"}],\"can_lose\":0,\"leader\":3,\"leaderless_ms\":0,\"membership\":\"stable\","
        "\"keys\":5,\"data_bytes\":4096,\"nodes\":["
        "{\"id\":2,\"address\":\"node2:7000\",\"http\":\"http://node2:8000\",\"role\":\"follower\","
        "\"reachable\":true,\"silent_ms\":0,\"lag_entries\":10,\"version\":\"0.1.0\",\"disk_free_bytes\":1,"
        "\"data_bytes\":2,\"clients\":3,\"reads_per_second\":4,\"writes_per_second\":5,\"low_space\":false,"
        "\"differs\":false,\"snapshot\":null},"
        "{\"id\":3,\"address\":\"[fd00::3]:7000\",\"http\":null,\"role\":\"leader\",\"reachable\":true,"
        "\"silent_ms\":0,\"lag_entries\":null,\"version\":null,\"disk_free_bytes\":null,\"data_bytes\":null,"
        "\"clients\":null,\"reads_per_second\":null,\"writes_per_second\":null,\"low_space\":false,"
        "\"differs\":false,\"snapshot\":null},"
        "{\"id\":4,\"address\":\"\",\"http\":null,\"role\":\"learner\",\"reachable\":true,\"silent_ms\":0,"
        "\"lag_entries\":null,\"version\":null,\"disk_free_bytes\":null,\"data_bytes\":null,\"clients\":null,"
        "\"reads_per_second\":null,\"writes_per_second\":null,\"low_space\":false,\"differs\":false,"
        "\"snapshot\":{\"keys\":10,\"keys_total\":100,\"bytes\":1000}}],"
        "\"queues\":[],\"gateways_count\":0,\"gateways\":[],\"archive\":null,\"offsite_behind_ms\":null,"
        "\"offsite_unconfirmed\":false,"
        "\"history\":{\"end_ms\":1798000000000,\"step_ms\":1000,\"reads_per_second\":[],"
        "\"writes_per_second\":[],\"read_p99_us\":[],\"write_p99_us\":[]},\"story\":[]}\n");
    free(text);
    free(view);
}

TEST(what_was_and_what_happened)
{
    struct node_view *view = make_view();
    (void)add_member(view, 2, "node2");
    struct node_view_history *history = calloc(1, sizeof *history);
    struct node_view_story *story = calloc(1, sizeof *story);
    assert_non_null(history);
    assert_non_null(story);
    view->history = history; /* of a node that was just started */
    char *text = write_status(view);
    expect_part(text, "\"history\":{\"end_ms\":1798000000000,");
    free(text);
    history->end_ms = 1798000000500;
    history->count = 3;
    history->seconds[1] = (struct node_view_second){.known = true};
    history->seconds[2] = (struct node_view_second){
        .known = true, .reads = 7, .writes = 8, .read_p99_us = 9, .write_p99_us = 10};
    story->count = 3;
    story->happenings[0] =
        (struct node_view_happening){.id = 1, .time_ms = 11, .kind = "leader-lost", .node = 1};
    story->happenings[1] = (struct node_view_happening){
        .id = 2, .time_ms = 12, .kind = "failover", .from = 1, .to = 2, .without_writes_ms = 180};
    story->happenings[2] =
        (struct node_view_happening){.id = 3, .time_ms = 13, .kind = "leader-changed", .to = 3};
    view->story = story;
    text = write_status(view);
    expect_part(text,
                "\"history\":{\"end_ms\":1798000000500,\"step_ms\":1000,\"reads_per_second\":[null,0,7],"
                "\"writes_per_second\":[null,0,8],\"read_p99_us\":[null,null,9],"
                "\"write_p99_us\":[null,null,10]}");
    expect_part(
        text, "\"story\":[{\"id\":1,\"time_ms\":11,\"kind\":\"leader-lost\",\"node\":1},"
              "{\"id\":2,\"time_ms\":12,\"kind\":\"failover\",\"from\":1,\"to\":2,\"without_writes_ms\":180},"
              "{\"id\":3,\"time_ms\":13,\"kind\":\"leader-changed\",\"from\":null,\"to\":3}]}");
    free(text);
    free(history);
    free(story);
    free(view);
}

TEST(the_lag_of_others_is_what_they_said_unless_the_leader_counts_it)
{
    struct node_view *view = make_view();
    struct node_view_member *counted = add_member(view, 3, "node3"), *said = add_member(view, 4, "node4");
    counted->vitals = said->vitals = (struct node_view_vitals){.known = true, .lag_entries = 7};
    counted->progress_known = true;
    counted->match_index = 97;
    char *text = write_status(view);
    expect_part(text, "\"address\":\"node3:7000\",\"http\":null,\"role\":\"leader\",\"reachable\":true,"
                      "\"silent_ms\":0,\"lag_entries\":3,");
    expect_part(text, "\"address\":\"node4:7000\",\"http\":null,\"role\":\"follower\",\"reachable\":true,"
                      "\"silent_ms\":0,\"lag_entries\":7,");
    free(text);
    counted->match_index = 0; /* it is frozen, and has never answered this leader */
    counted->vitals.applied_index = 95;
    text = write_status(view);
    expect_part(text, "\"lag_entries\":5,");
    free(text);
    free(view);
}

/* What a node said last is of no use as a number of this moment. */
TEST(numbers_of_a_node_that_says_nothing_are_not_known)
{
    struct node_view *view = make_view();
    struct node_view_member *lost = add_member(view, 3, "node3"), *quiet = add_member(view, 4, "node4");
    lost->vitals = quiet->vitals = (struct node_view_vitals){
        .known = true, .version = "0.1.0", .http_host = "h", .http_port = 80, .clients = 3, .lag_entries = 7};
    lost->vitals.age_ms = 1500;
    lost->connected = false;
    quiet->vitals.age_ms = 60000;
    char *text = write_status(view);
    const char *numbers = "\"lag_entries\":null,\"version\":\"0.1.0\",\"disk_free_bytes\":null,"
                          "\"data_bytes\":null,\"clients\":null,\"reads_per_second\":null,"
                          "\"writes_per_second\":null,";
    expect_part(text, numbers);
    expect_part(strstr(text, "node4"), numbers);
    expect_part(text, "\"address\":\"node3:7000\",\"http\":\"http://h:80\"");
    free(text);
    lost->connected = true;
    text = write_status(view);
    expect_part(text, "\"lag_entries\":7,\"version\":\"0.1.0\",\"disk_free_bytes\":0,\"data_bytes\":0,"
                      "\"clients\":3,");
    free(text);
    free(view);
}

TEST(nobody_leaves_a_cluster_that_is_being_formed)
{
    struct node_view *view = make_view();
    struct node_view_member *member = add_member(view, 2, "node2");
    member->kind = "none";
    char *text = write_status(view);
    expect_part(text, "\"role\":\"leaving\"");
    free(text);
    view->formed = false;
    text = write_status(view);
    expect_part(text, "\"role\":\"follower\"");
    free(text);
    free(view);
}

TEST(problems_say_whom_they_are_about)
{
    struct node_view *view = make_view();
    (void)add_member(view, 2, "node2");
    view->leader_id = 0;
    view->election_age_ms = 5000;
    view->damage = "the file \"data.mdb\" is short";
    char *text = write_status(view);
    expect_part(text, "\"leader\":null,\"leaderless_ms\":5000");
    expect_part(text, "{\"severity\":\"warning\",\"code\":\"no-leader\",\"node\":null,");
    expect_part(text,
                "{\"severity\":\"critical\",\"code\":\"damaged\",\"node\":2,\"text\":\"Node 2 is damaged. "
                "Found: the file \\\"data.mdb\\\" is short.\",");
    free(text);
    free(view);
}

TEST(a_bucket_is_unconfirmed_until_a_backup_is_known)
{
    struct node_view *view = make_view();
    view->offsite.newest_ms = ARCHIVE_LOST_MS;
    char *text = write_status(view);
    expect_part(text, "\"offsite_behind_ms\":null,\"offsite_unconfirmed\":true,");
    free(text);
    view->offsite.newest_ms = view->wall_clock_ms - 7;
    text = write_status(view);
    expect_part(text, "\"offsite_behind_ms\":7,\"offsite_unconfirmed\":false,");
    free(text);
    free(view);
}
