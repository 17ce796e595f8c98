/* test_scripts_store.c: the replicated state of scripts and libraries: only bytes change it, all or
 * nothing. */
#include "command.h"
#include "script_change.h"
#include "script_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What differs between two runs of a test is a fault: so the numbers are always the same. */
static uint32_t draw(uint32_t *state, uint32_t below)
{
    *state = *state * 1664525 + 1013904223;
    return (uint32_t)((uint64_t)*state * below >> 32);
}

static void add_random_library(struct byte_buffer *change, uint32_t *state)
{
    char name[16], code[64];
    snprintf(name, sizeof name, "lib%u", draw(state, 5));
    snprintf(code, sizeof code, "#!lua name=%s\n-- %u", name, draw(state, 1000));
    struct function_library *library = function_library_create(name, code, strlen(code));
    for (uint32_t i = draw(state, 4); i > 0; i--) {
        char function[32];
        snprintf(function, sizeof function, "%s_f%u", name, i);
        function_library_add(library, function,
                             draw(state, 2) == 0   ? NULL
                             : draw(state, 2) == 0 ? ""
                                                   : "text",
                             draw(state, 32));
    }
    script_change_put_library(change, library);
    function_library_destroy(library);
}

static void add_random_step(struct byte_buffer *change, uint32_t *state)
{
    char text[32];
    switch (draw(state, 12)) {
    case 0:
        script_change_clear_texts(change, draw(state, 9));
        break;
    case 1:
        script_change_clear_libraries(change);
        break;
    case 2:
    case 3:
        snprintf(text, sizeof text, "lib%u", draw(state, 5));
        script_change_remove_library(change, text);
        break;
    case 4:
    case 5:
    case 6:
    case 7:
        add_random_library(change, state);
        break;
    default:
        snprintf(text, sizeof text, "return %u", draw(state, 50));
        script_change_add_text(change, text, strlen(text));
    }
}

static void expect_same(const struct script_store *a, const struct script_store *b)
{
    struct byte_buffer bytes_a = {0}, bytes_b = {0};
    script_store_write(a, &bytes_a);
    script_store_write(b, &bytes_b);
    assert_int_equal(byte_buffer_size(&bytes_a), byte_buffer_size(&bytes_b));
    assert_memory_equal(byte_buffer_front(&bytes_a), byte_buffer_front(&bytes_b), byte_buffer_size(&bytes_a));
    assert_int_equal(a->bytes, b->bytes);
    byte_buffer_deinit(&bytes_a);
    byte_buffer_deinit(&bytes_b);
}

static void expect_all_found(const struct script_store *store)
{
    uint32_t functions = 0;
    uint32_t texts = 0;
    for (const struct script_text *text = TAILQ_FIRST(&store->texts.by_use); text != NULL;
         text = TAILQ_NEXT(text, by_use)) {
        assert_ptr_equal(script_texts_find(&store->texts, text->sha1), text);
        texts++;
    }
    assert_int_equal(texts, store->texts.count);
    for (uint32_t i = 0; i < store->libraries_count; i++) {
        const struct function_library *library = store->libraries[i];
        assert_ptr_equal(script_store_find_library(store, library->name, strlen(library->name)), library);
        for (uint32_t j = 0; j < library->functions_count; j++) {
            const char *name = library->functions[j].name;
            const struct script_store_function *found = script_store_find_function(store, name, strlen(name));
            assert_non_null(found);
            assert_ptr_equal(found->library, library);
            assert_int_equal(found->position, j);
            assert_null(script_store_find_function(store, name, strlen(name) - 1));
            functions++;
        }
    }
    assert_int_equal(functions, store->functions_count);
}

TEST(two_nodes_with_the_same_changes_are_the_same)
{
    uint32_t random = 1;
    struct script_store one, other, late;
    script_store_init(&one);
    script_store_init(&other);
    script_store_init(&late);
    for (int i = 0; i < 2000; i++) {
        struct byte_buffer change = {0};
        for (uint32_t steps = draw(&random, 4); steps > 0; steps--) {
            add_random_step(&change, &random);
        }
        assert_true(script_store_apply(&one, byte_buffer_front(&change), byte_buffer_size(&change)));
        assert_true(script_store_apply(&other, byte_buffer_front(&change), byte_buffer_size(&change)));
        byte_buffer_deinit(&change);
        expect_all_found(&one);
        /* A node that gets all of it at once, over whatever it had. */
        if (draw(&random, 10) == 0) {
            struct byte_buffer whole = {0};
            script_store_write(&one, &whole);
            assert_true(script_store_apply(&late, byte_buffer_front(&whole), byte_buffer_size(&whole)));
            byte_buffer_deinit(&whole);
            expect_same(&one, &late);
        }
    }
    expect_same(&one, &other);
    script_store_deinit(&one);
    script_store_deinit(&other);
    script_store_deinit(&late);
}

TEST(broken_changes_do_nothing)
{
    uint32_t random = 7;
    struct script_store store, before;
    script_store_init(&store);
    script_store_init(&before);
    struct byte_buffer change = {0};
    script_change_add_text(&change, "return 1", 8);
    add_random_library(&change, &random);
    script_change_remove_library(&change, "lib1");
    size_t size = byte_buffer_size(&change);
    uint32_t refused = 0;
    for (size_t i = 1; i < size; i++) {
        /* In memory of its own, so that a read past the end is seen. */
        uint8_t *cut = malloc(i);
        assert_non_null(cut);
        memcpy(cut, byte_buffer_front(&change), i);
        if (!script_store_apply(&store, cut, i)) {
            refused++;
            expect_same(&store, &before);
        } else {
            assert_true(script_store_apply(&before, cut, i));
        }
        free(cut);
    }
    assert_int_equal(refused, size - 3); /* but for the two ends of a step */
    byte_buffer_deinit(&change);
    script_store_deinit(&store);
    script_store_deinit(&before);
}

/* ---- beside the map's row ---- */

struct row {
    struct byte_buffer bytes;
    uint64_t begun_index, last_index;
};

static void follow(struct script_state *state, const struct row *row)
{
    const struct map_row scripts = {.begun_index = row->begun_index,
                                    .bytes = byte_buffer_front(&row->bytes),
                                    .size = byte_buffer_size(&row->bytes)};
    script_state_follow(state, &scripts);
}

/* As the map does, when the entry is applied. */
static void apply_to_row(struct row *row, const struct byte_buffer *bytes, bool replaces)
{
    if (replaces) {
        byte_buffer_deinit(&row->bytes);
        row->begun_index = row->last_index;
    }
    byte_buffer_append(&row->bytes, byte_buffer_front(bytes), byte_buffer_size(bytes));
}

/* Leaders take turns, and some of their entries are lost. */
TEST(every_leader_has_what_the_row_says)
{
    enum { NODES = 3, ROUNDS = 3000 };
    uint32_t random = 3, replaced = 0, lost = 0;
    struct script_state nodes[NODES], fresh;
    struct row row = {0};
    for (uint32_t i = 0; i < NODES; i++) {
        script_state_init(&nodes[i]);
    }
    for (int i = 0; i < ROUNDS; i++) {
        struct script_state *leader = &nodes[draw(&random, NODES)];
        bool is_lost = false; /* the rest of the entry */
        follow(leader, &row);
        script_state_init(&fresh);
        follow(&fresh, &row);
        expect_same(&leader->store, &fresh.store);
        assert_int_equal(leader->store.clears, fresh.store.clears);
        script_state_deinit(&fresh);
        row.last_index++;
        for (uint32_t changes = draw(&random, 4); changes > 0; changes--) {
            struct byte_buffer change = {0}, bytes = {0};
            add_random_step(&change, &random);
            const struct script_state_entry entry = script_state_change(leader, &change);
            byte_buffer_append(&bytes, entry.bytes.bytes, entry.bytes.size);
            replaced += entry.opcode == COMMAND_OPCODE_REPLACE_SCRIPTS;
            is_lost = is_lost || draw(&random, 8) == 0;
            lost += is_lost;
            if (!is_lost) {
                apply_to_row(&row, &bytes, entry.opcode == COMMAND_OPCODE_REPLACE_SCRIPTS);
            }
            byte_buffer_deinit(&change);
            byte_buffer_deinit(&bytes);
        }
        assert_true(byte_buffer_size(&row.bytes) < 200 * 1024);
    }
    assert_true(replaced > 0 && lost > 100);
    for (uint32_t i = 0; i < NODES; i++) {
        script_state_deinit(&nodes[i]);
    }
    byte_buffer_deinit(&row.bytes);
}
