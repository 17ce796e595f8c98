/* test_messages_condition_codec.c: the body of CONDITION. */
#include "condition_codec.h"
#include "unit_test.h"

TEST(it_is_read_whole_or_not_at_all_and_later_versions_may_add_to_it)
{
    static const struct member_condition told = {
        .is_news = true,
        .is_above_maxmemory = true,
        .bus_host = "node1",
        .bus_port = 17000,
        .term = 7,
        .leader_id = 2,
        .applied_index = 40,
        .digest = 99,
        .damage = "a page",
        .warnings = "little-memory",
        .links_count = 2,
        .links = {{.node_id = 2, .is_open = true, .silent_ms = 80},
                  {.node_id = 3, .is_forgetful = true, .problem = "refused"}},
        .old_nodes_count = 1,
        .old_nodes = {{.node_id = 4, .bus_host = "old", .bus_port = 17001}}};
    static struct member_condition heard;
    struct byte_buffer body = {0};
    condition_codec_encode(&body, &told);
    const size_t size_of_version_15 = byte_buffer_size(&body) - (1 + 8 + 2 + 3 + 2);
    for (size_t size = 0; size < byte_buffer_size(&body); size++) {
        assert_int_equal(condition_codec_decode(byte_buffer_front(&body), size, &heard),
                         size == size_of_version_15);
    }
    byte_buffer_append(&body, "more", 4);
    assert_true(condition_codec_decode(byte_buffer_front(&body), byte_buffer_size(&body), &heard));
    assert_memory_equal(&heard, &told, sizeof told);
    byte_buffer_deinit(&body);
}
