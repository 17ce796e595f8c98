/* json_pieces.c: see json_pieces.h.
 *
 * A head: u8 depth, plus 128 inside a string | u8 lowest depth | u16 commas, little-endian.
 */
#include "json_pieces.h"

#include "json_string.h"
#include "minimum.h"
#include "tree_change.h"

enum { IN_STRING = 128, PIECE_BYTES_MIN = 32, PIECES_AT_ONCE = 64 };
/* A search reads the head of each piece on its way, and keeps them all borrowed. So the further nodes of a
 * document that has so many pieces are not compressed. */
enum { COMPRESSED_PIECES = 64 };

bool json_pieces_read_head(const struct item *item, struct json_head *head)
{
    const uint8_t *bytes = item->b.bytes;
    if (item->b.size != JSON_HEAD_BYTES || item->a.size == 0 || item->a.size > JSON_PIECE_BYTES_MAX) {
        return false;
    }
    *head =
        (struct json_head){bytes[0] % IN_STRING, bytes[0] >= IN_STRING, bytes[1], storage_get_u16(bytes + 2)};
    return true;
}

size_t json_pieces_size(const struct collection *it)
{
    return max_u64(min_u64(it->nodes.home->sizes.list_leaf_max, JSON_PIECE_BYTES_MAX), PIECE_BYTES_MIN);
}

/* Scans up to `end`, or to an escape that crosses it. Then *head has the depth there, and what was lowest. */
static const uint8_t *scan(const uint8_t *at, const uint8_t *end, struct json_head *head)
{
    struct json_head now = {head->depth, head->is_in_string, head->depth, 0};
    for (; (at = now.is_in_string ? json_string_find_stop(at, end) : at) < end; at++) {
        if (*at == '"') {
            now.is_in_string = !now.is_in_string;
        } else if (now.is_in_string) {
            if (end - at < 2 || (at[1] == 'u' && end - at < JSON_ESCAPE_BYTES_MAX)) {
                break;
            }
            at++;
        } else if (*at == ',' && now.depth == now.lowest) {
            now.commas++;
        } else if (*at == '[' || *at == '{') {
            now.depth++;
        } else if ((*at == ']' || *at == '}') && --now.depth < now.lowest) {
            now.lowest = now.depth;
            now.commas = 0;
        }
    }
    *head = now;
    return at;
}

/* The first piece of the text. The last two share what is left, so that neither is tiny. */
static struct item cut_one(struct json_cutter *cutter, struct argument text, uint8_t head[JSON_HEAD_BYTES])
{
    const size_t full = json_pieces_size(cutter->it);
    head[0] = (uint8_t)(cutter->head.depth + (cutter->head.is_in_string ? IN_STRING : 0));
    if (text.size > full) {
        text.size =
            (size_t)(scan(text.bytes, text.bytes + min_u64(full, text.size / 2), &cutter->head) - text.bytes);
    } else if (cutter->position + cutter->old_count < collection_count(cutter->it)) {
        (void)scan(text.bytes, text.bytes + text.size, &cutter->head);
    } else {
        cutter->head = (struct json_head){0}; /* as every document ends */
    }
    head[1] = cutter->head.lowest;
    storage_put_u16(head + 2, cutter->head.commas);
    return (struct item){text, {head, JSON_HEAD_BYTES}};
}

/* Adds the items, and removes one old piece if any is left. */
static void splice(struct json_cutter *cutter, const struct item *items, size_t count)
{
    struct tree *tree = &cutter->it->items;
    struct tree_splice change = {
        .from = NODE_HEAD_BYTES, .removed = cutter->old_count > 0, .items = items, .count = count};
    struct tree_path path;
    tree->nodes->next |= tree->count >= COMPRESSED_PIECES ? MAP_NODE_PLAIN_FROM : 0;
    if (!pace_note(tree->nodes->home->pace, (count + 1) * 2 * JSON_PIECE_BYTES_MAX)) {
        (void)tree_nodes_stop(tree->nodes);
    } else if (tree_seek_position(tree, cutter->position, &path) &&
               tree_skip_items(tree, &path.leaf, &change.from, cutter->position - path.before)) {
        change.to = change.from;
        if (tree_skip_items(tree, &path.leaf, &change.to, change.removed)) {
            tree_splice(tree, &path, &change);
        }
    }
    cutter->position += count;
    cutter->old_count -= change.removed;
}

size_t json_pieces_cut(struct json_cutter *cutter, struct argument text, bool has_more)
{
    const size_t rest = has_more ? 2 * json_pieces_size(cutter->it) : 0;
    uint8_t heads[PIECES_AT_ONCE][JSON_HEAD_BYTES];
    struct item items[PIECES_AT_ONCE];
    size_t done = 0;
    while (text.size - done > rest || (!has_more && cutter->old_count > 0)) {
        size_t count = 0;
        for (; count < PIECES_AT_ONCE && text.size - done > rest; count++) {
            items[count] =
                cut_one(cutter, (struct argument){text.bytes + done, text.size - done}, heads[count]);
            done += items[count].a.size;
        }
        splice(cutter, items, count);
        if (!collection_is_usable(cutter->it)) {
            return text.size;
        }
    }
    return done;
}

void json_pieces_fill(struct collection *it, struct argument text)
{
    (void)json_pieces_cut(&(struct json_cutter){.it = it}, text, false);
}
