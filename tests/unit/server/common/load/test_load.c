/* test_load.c: tables, reports and causes, from made-up measurements. */
#include "allocate.h"
#include "load_causes.h"
#include "load_history.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS UINT64_C(1000000)
#define NAME(s)                                                                                              \
    {                                                                                                        \
        (const uint8_t *)(s), sizeof(s) - 1                                                                  \
    }

/* What comes to a normal load, in each second. */
struct trouble {
    const char *sentence;
    unsigned nodes; /* bits, from node 1 */
    enum load_stage stage;
    struct load_time time;
    enum load_kind kind;
    uint32_t causes_count; /* 0: it is not checked */
    struct argument name;
    struct load_amount amount;
    struct load_process process;
    struct load_gateway gateway;
};

static const struct trouble TROUBLES[] = {
    {"Nothing stands out: 300 commands a second.", .nodes = 0},
    {"The disk of node 1, the leader, is slow: a sync takes 48 ms.", 1, STAGE_SYNC, .time = {1, 48 * MS}},
    {"Writes wait for the disks of nodes 2 and 3: a sync takes 48 ms.", 6, STAGE_SYNC, .time = {2, 96 * MS}},
    {"The network between the leader and node 3 is slow: a round trip takes 30 ms.", 4, STAGE_NETWORK,
     .time = {1, 30 * MS}},
    {"Requests wait for the network between the leader and nodes 2 and 3: a round trip takes 30 ms.", 6,
     STAGE_NETWORK, .time = {1, 30 * MS}},
    {"Commands read data that is not in memory: node 2 waits for its disk 50 % of the time, 5.0 ms at a "
     "time.",
     2, STAGE_COLD_READ, .time = {100, 500 * MS}},
    {"Writes wait for checkpoints: node 1 waits for its disk 20 % of the time, 200.0 ms at a time.", 1,
     STAGE_CHECKPOINT, .time = {1, 200 * MS}},
    {"The script sum of user shop takes 80 % of the leader's time.", 1, .kind = LOAD_SCRIPTS,
     .name = NAME("shop\0sum"), .amount = {{1, 800 * MS, 1}, .samples = 4}},
    {"The command keys takes 60 % of a processor: a call takes 300 ms.", 1, .kind = LOAD_COMMANDS,
     .name = NAME("keys"), .amount = {{2, 600 * MS, 1}, .samples = 4}},
    {"The key \"a\\x0a\\x22\" is hot: it gets 75 % of all accesses, 900 a second.", 7, .kind = LOAD_KEYS,
     .name = NAME("a\n\""), .amount = {{300, 1, 1}, .samples = 4}},
    {"The key (hidden) is hot: it gets 75 % of all accesses, 900 a second.", 7, .kind = LOAD_KEYS,
     .name = NAME("secret"), .amount = {{300, 1, 1}, .samples = 4}},
    {"Values are very large: a call on the key \"v\" moves 4.0 MiB, and such calls 8 MiB a second.", 1,
     .kind = LOAD_KEYS, .name = NAME("v"), .amount = {{50, 1, 8 << 20}, 4, 2, 8 << 20}},
    {"Requests or replies are very large: a call of keys moves 4.0 MiB, and such calls 8 MiB a second.", 1,
     .kind = LOAD_COMMANDS, .name = NAME("keys"), .amount = {{50, 1, 8 << 20}, 4, 2, 8 << 20}},
    {"Node 1, the leader, waits for a processor 80 % of the time, 20.0 ms at a time: its machine is busy.", 1,
     STAGE_SYNC, .time = {1, 48 * MS}, .process = {1000, .waits = {40, 800 * MS}}, .causes_count = 1},
    {"Node 1, the leader, waits for a processor 80 % of the time, 20.0 ms at a time: its machine is busy. So "
     "do 2 more nodes.",
     7, STAGE_NETWORK, .time = {1, 48 * MS}, .process = {1000, .waits = {40, 800 * MS}}, .causes_count = 1},
    {"Node 3 waits for a processor 20 % of the time: it has reached its CPU limit.", 4, STAGE_COLD_READ,
     .time = {100, 500 * MS}, .process = {1000, .waits = {900, 200 * MS}, .throttled_ns = 190 * MS},
     .causes_count = 1},
    /* Many short waits, a few long ones, and a limit that stops only other processes: */
    {"Nothing stands out: 300 commands a second.", 7, .process = {1000, .waits = {900, 600 * MS}}},
    {"Nothing stands out: 300 commands a second.", 7, .process = {1000, .waits = {10, 100 * MS}}},
    {"Nothing stands out: 300 commands a second.", 7,
     .process = {1000, .waits = {900, 9 * MS}, .throttled_ns = 900 * MS}},
    {"Clients open 1350 connections a second at node 2.", 2, .process = {1000, .connections = 1350}},
    {"Clients open 1350 connections a second at the gateway shop.", 2,
     .gateway = {{1000, .connections = 1350}, .name = "shop"}},
    {"The gateway shop waits for a processor 90 % of the time, 100.0 ms at a time: its machine is busy. Its "
     "applications wait 246 ms for a write.",
     1,
     .gateway = {{1000, .waits = {9, 900 * MS}},
                 {{0}, {4, 984 * MS}, {4, 400 * MS}, {4, 400 * MS}},
                 .name = "shop"},
     .causes_count = 1},
    {"The gateway shop is slow: a request waits 1 ms to be read, and a round trip to node 3 takes 40 ms. Its "
     "applications wait 42 ms for a read.",
     4, .gateway = {{.span_ms = 1000}, {{1, 42 * MS}, {0}, {1, MS}, {10, 400 * MS}}, .name = "shop"}},
    /* A node that is held up answers its gateways late. A gateway without requests holds up nobody. */
    {"The command keys takes 80 % of a processor: a call takes 200 ms.", 1, .kind = LOAD_COMMANDS,
     .name = NAME("keys"), .amount = {{4, 800 * MS, 1}, .samples = 4},
     .gateway = {{.span_ms = 1000}, {{1, 42 * MS}, {0}, {1, 0}, {10, 400 * MS}}, .name = "shop"},
     .causes_count = 1},
    {"The command keys takes 80 % of a processor: a call takes 200 ms.", 1, .kind = LOAD_COMMANDS,
     .name = NAME("keys"), .amount = {{4, 800 * MS, 1}, .samples = 4},
     .gateway = {{1000, .waits = {9, 900 * MS}}, .name = "idle"}, .causes_count = 2},
    /* A far gateway without requests, and one whose requests are slow at its node: */
    {"Nothing stands out: 300 commands a second.", 4,
     .gateway = {{.span_ms = 1000}, {{0}, {0}, {0}, {10, 400 * MS}}, .name = "shop"}},
    {"Nothing stands out: 300 commands a second.", 4,
     .gateway = {{.span_ms = 1000}, {{0}, {1, 90 * MS}, {1, 0}, {1, MS}}, .name = "shop"}},
    {"The client \"job\" of user shop at host sends 90 % of all commands, 2700 a second.", 2,
     .kind = LOAD_CLIENTS, .name = NAME("shop\0host\0job"), .amount = {{2700, 1, 1}, .samples = 4},
     .process = {.span_ms = 1000}, .gateway = {{.span_ms = 1000}, .name = "shop"}},
};

static void clear(struct load_table tables[LOAD_KINDS_COUNT])
{
    for (int kind = 0; kind < LOAD_KINDS_COUNT; kind++) {
        load_table_clear(&tables[kind]);
    }
}

static struct byte_buffer make_report(const struct trouble *trouble)
{
    struct load_table tables[LOAD_KINDS_COUNT] = {0};
    struct load_times times = {.span_ms = 1000, .stages[STAGE_SYNC] = {10, 20 * MS}};
    struct load_gateways gateways = {.count = trouble->gateway.process.span_ms > 0,
                                     .list = {trouble->gateway}};
    struct byte_buffer report = {0};

    times.process = trouble->process;
    for (int kind = 0; kind < LOAD_KINDS_COUNT; kind++) {
        tables[kind].total.of[LOAD_CALLS] = 100;
    }
    times.stages[trouble->stage] = trouble->time;
    if (trouble->name.size > 0) {
        load_table_add(&tables[trouble->kind], load_name_make(0, trouble->name), &trouble->amount);
        load_amount_add(&tables[trouble->kind].total, &trouble->amount);
    }
    load_report_write(&report, &times, tables, &gateways);
    clear(tables);
    return report;
}

static bool is_no_secret(const struct replica_client *client, uint8_t database, const struct argument *key)
{
    (void)client;
    (void)database;
    return key->size != strlen("secret");
}

static void pass_seconds(struct node_view *view, const struct trouble *trouble, int seconds,
                         const char *sentence)
{
    struct load_causes causes;

    for (int i = 0; i < 3 * seconds; i++) {
        struct byte_buffer report = make_report((trouble->nodes >> i % 3 & 1) != 0 ? trouble : TROUBLES);

        view->now_ms += i % 3 == 0 ? 1000 : 0;
        load_history_add(view->load, (uint64_t)i % 3 + 1, view->now_ms, argument_of_buffer(&report));
        byte_buffer_deinit(&report);
    }
    load_causes_find(&causes, view);
    assert_string_equal(causes.list[0].text, sentence);
    assert_true(trouble->causes_count == 0 || causes.count == trouble->causes_count);
}

TEST(each_trouble_is_named_while_it_lasts)
{
    struct node_view *view = allocate_zeroed(1, sizeof *view);
    struct load_history history = {0};

    view->load = &history;
    view->leader_id = 1;
    view->formed = true;
    view->reader = (struct node_view_reader){NULL, is_no_secret, true};
    for (uint64_t id = 1; id <= 3; id++) {
        view->members[view->members_count++] = (struct node_view_member){
            .node_id = id, .is_leader = id == 1, .connected = true, .kind = "voter"};
    }
    for (size_t i = 0; i < sizeof TROUBLES / sizeof *TROUBLES; i++) {
        pass_seconds(view, &TROUBLES[i], LOAD_RECENT_SECONDS, TROUBLES[i].sentence);
        pass_seconds(view, TROUBLES, LOAD_RECENT_SECONDS, TROUBLES[0].sentence);
    }
    pass_seconds(view, &TROUBLES[2], 2, TROUBLES[0].sentence); /* a hiccup is no slow disk */
    assert_int_equal(load_history_sum(&history, LOAD_MINUTE)->tables[LOAD_CLIENTS].count, 1);
    pass_seconds(view, TROUBLES, LOAD_MINUTE_SECONDS, TROUBLES[0].sentence);
    assert_int_equal(load_history_sum(&history, LOAD_MINUTE)->tables[LOAD_CLIENTS].count, 0);
    load_history_deinit(&history);
    free(view);
}

TEST(of_many_gateways_the_worst_are_kept_and_come_first)
{
    struct load_table tables[LOAD_KINDS_COUNT] = {0};
    struct load_gateways gateways = {0};
    struct load_history history = {0};
    struct byte_buffer report = {0};

    for (uint32_t id = 1; id <= 100; id++) {
        load_gateways_add(&gateways, &(struct load_gateway){{1000, .connections = id == 30 ? 900 : 0},
                                                            {{1, MS}, {0}, {1, id == 60 ? MS : id}},
                                                            id,
                                                            "same-name"});
    }
    load_report_write(&report, &(struct load_times){.span_ms = 1000}, tables, &gateways);
    load_history_add(&history, 1, 1000, argument_of_buffer(&report));
    const struct load_summary *recent = load_history_sum(&history, LOAD_RECENT);
    assert_int_equal(recent->gateways_count, LOAD_GATEWAYS_MAX);
    assert_int_equal(recent->gateways[0].sum.id, 30);
    assert_int_equal(recent->gateways[1].sum.id, 60);
    assert_int_equal(recent->gateways[2].sum.id, 100);
    load_history_deinit(&history);
    byte_buffer_deinit(&report);
}

TEST(a_full_table_keeps_the_top_of_each_measure)
{
    struct load_table table = {0};

    for (uint64_t i = 0; i < UINT64_C(10) * LOAD_ROWS_MAX; i++) {
        const uint64_t name = i % 100 == 0 ? 0 : i;

        load_table_add(&table, load_name_make(0, (struct argument){(const uint8_t *)&name, sizeof name}),
                       &(struct load_amount){{1, i == 7 ? MS : 1, i == 8 ? MS : 1}, .samples = 1});
        assert_true(table.count <= LOAD_ROWS_MAX);
    }
    assert_int_equal(load_table_top(&table, LOAD_CALLS).rows[0]->amount.of[LOAD_CALLS], 103);
    assert_int_equal(load_table_top(&table, LOAD_NS).rows[0]->bytes[0], 7);
    assert_int_equal(load_table_top(&table, LOAD_BYTES).rows[0]->bytes[0], 8);
    load_table_clear(&table);
}

TEST(a_report_that_is_cut_or_altered_is_read_within_its_bytes)
{
    struct trouble trouble = TROUBLES[sizeof TROUBLES / sizeof *TROUBLES - 1];
    struct byte_buffer report = make_report(&trouble);
    struct load_table tables[LOAD_KINDS_COUNT] = {0};

    trouble.process.span_ms = trouble.gateway.process.span_ms = 0;
    struct byte_buffer old = make_report(&trouble); /* as 0.6.0 writes it, and as far as it reads */
    assert_memory_equal(byte_buffer_front(&old), byte_buffer_front(&report), byte_buffer_size(&old));
    for (size_t size = 1; size <= byte_buffer_size(&report); size++) {
        uint8_t *bytes = memcpy(allocate(size), byte_buffer_front(&report), size);
        struct load_gateways gateways = {0};

        const struct load_times times = load_report_read((struct argument){bytes, size}, tables, &gateways);
        assert_int_equal(tables[LOAD_CLIENTS].count, size >= byte_buffer_size(&old));
        assert_true(size > byte_buffer_size(&old) || times.process.span_ms == 0);
        assert_int_equal(gateways.count, size == byte_buffer_size(&report));
        for (size_t i = size; i-- > 0;) {
            bytes[i] = UINT8_MAX;
            (void)load_report_read((struct argument){bytes, size}, tables, &gateways);
        }
        clear(tables);
        free(bytes);
    }
    byte_buffer_deinit(&old);
    byte_buffer_deinit(&report);
}
