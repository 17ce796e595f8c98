/* condition_codec.c: see condition_codec.h. The body (little-endian, no padding) is
 *
 *   u8 flags (1 news, 2 lacks room, 4 above maxmemory) | u16 host bytes | host | u16 port
 *   | u64 term | u64 leader | u64 applied index | u64 digest
 *   | u16 damage bytes | damage | u16 warnings bytes | warnings | u8 links
 *   | { u64 node | u8 flags (1 open, 2 forgetful) | u64 silent ms | u16 problem bytes | problem }*
 *   | since version 16: u8 old nodes | { u64 node | u16 host bytes | host | u16 port }*
 *   | what later versions add
 */
#include "condition_codec.h"

#include "byte_cursor.h"

#include <string.h>

enum { FLAG_NEWS = 1, FLAG_LACKS_ROOM = 2, FLAG_ABOVE_MAXMEMORY = 4 };
enum { FLAG_OPEN = 1, FLAG_FORGETFUL = 2 };

static void put_sentence(struct byte_buffer *out, const char *text)
{
    put_number(out, strlen(text), 2);
    byte_buffer_append(out, text, strlen(text));
}

static void take_sentence(struct cursor *cursor, char *to, size_t to_bytes)
{
    const size_t size = (size_t)take_number(cursor, 2);
    const uint8_t *from = take_bytes(cursor, size);

    cursor->failed = cursor->failed || size >= to_bytes;
    if (!cursor->failed) {
        memcpy(to, from, size);
        to[size] = '\0';
    }
}

void condition_codec_encode(struct byte_buffer *out, const struct member_condition *condition)
{
    put_number(out,
               (condition->is_news ? FLAG_NEWS : 0U) | (condition->lacks_room ? FLAG_LACKS_ROOM : 0U) |
                   (condition->is_above_maxmemory ? FLAG_ABOVE_MAXMEMORY : 0U),
               1);
    put_sentence(out, condition->bus_host);
    put_number(out, condition->bus_port, 2);
    put_number(out, condition->term, 8);
    put_number(out, condition->leader_id, 8);
    put_number(out, condition->applied_index, 8);
    put_number(out, condition->digest, 8);
    put_sentence(out, condition->damage);
    put_sentence(out, condition->warnings);
    put_number(out, condition->links_count, 1);
    for (uint32_t i = 0; i < condition->links_count; i++) {
        const struct member_link *link = &condition->links[i];

        put_number(out, link->node_id, 8);
        put_number(out, (link->is_open ? FLAG_OPEN : 0U) | (link->is_forgetful ? FLAG_FORGETFUL : 0U), 1);
        put_number(out, link->silent_ms, 8);
        put_sentence(out, link->problem);
    }
    put_number(out, condition->old_nodes_count, 1);
    for (uint32_t i = 0; i < condition->old_nodes_count; i++) {
        put_number(out, condition->old_nodes[i].node_id, 8);
        put_sentence(out, condition->old_nodes[i].bus_host);
        put_number(out, condition->old_nodes[i].bus_port, 2);
    }
}

static bool take_old_nodes(struct cursor *cursor, struct member_condition *condition)
{
    condition->old_nodes_count = cursor->left == 0 ? 0 : (uint32_t)take_number(cursor, 1);
    if (condition->old_nodes_count > MEMBER_OLD_NODES_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < condition->old_nodes_count; i++) {
        struct member_old_node *node = &condition->old_nodes[i];

        node->node_id = take_number(cursor, 8);
        take_sentence(cursor, node->bus_host, sizeof node->bus_host);
        node->bus_port = (uint16_t)take_number(cursor, 2);
    }
    return !cursor->failed;
}

bool condition_codec_decode(const uint8_t *bytes, size_t size, struct member_condition *condition)
{
    struct cursor cursor = {.bytes = bytes, .left = size};
    const uint64_t own_flags = take_number(&cursor, 1);

    condition->is_news = (own_flags & FLAG_NEWS) != 0;
    condition->lacks_room = (own_flags & FLAG_LACKS_ROOM) != 0;
    condition->is_above_maxmemory = (own_flags & FLAG_ABOVE_MAXMEMORY) != 0;
    take_sentence(&cursor, condition->bus_host, sizeof condition->bus_host);
    condition->bus_port = (uint16_t)take_number(&cursor, 2);
    condition->term = take_number(&cursor, 8);
    condition->leader_id = take_number(&cursor, 8);
    condition->applied_index = take_number(&cursor, 8);
    condition->digest = take_number(&cursor, 8);
    take_sentence(&cursor, condition->damage, sizeof condition->damage);
    take_sentence(&cursor, condition->warnings, sizeof condition->warnings);
    condition->links_count = (uint32_t)take_number(&cursor, 1);
    if (condition->links_count > MEMBER_LINKS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < condition->links_count; i++) {
        struct member_link *link = &condition->links[i];

        link->node_id = take_number(&cursor, 8);
        const uint64_t flags = take_number(&cursor, 1);

        link->is_open = (flags & FLAG_OPEN) != 0;
        link->is_forgetful = (flags & FLAG_FORGETFUL) != 0;
        link->silent_ms = take_number(&cursor, 8);
        take_sentence(&cursor, link->problem, sizeof link->problem);
    }
    return take_old_nodes(&cursor, condition);
}
