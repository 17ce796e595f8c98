/* stream_tokens.c: see stream_tokens.h. A producer has its item as long as it has tokens. */
#include "stream_tokens.h"

#include "minimum.h"
#include "stream_items.h"

enum { EXPIRED_PER_ADD = 4 };

/* Tokens that were added before have expired. */
static uint64_t oldest_ms(const struct stream *stream, uint64_t now_ms)
{
    return now_ms + 1 - min_u64(stream->head.token_seconds * 1000, now_ms);
}

/* 0: there is none. */
static uint64_t find_producer(struct stream *stream, struct argument name)
{
    struct stream_item item = {.kind = ITEM_PRODUCER, .name = name};
    return stream_item_find(stream, &item) ? item.value[0] : 0;
}

static bool find_by_name(struct stream *stream, uint64_t producer, struct stream_token *token,
                         uint64_t *order)
{
    struct stream_item item = {.kind = ITEM_TOKEN, .key = {producer}, .name = token->name};
    const bool is_there = stream_item_find(stream, &item);
    token->id = (struct stream_id){item.value[0], item.value[1]};
    token->added_ms = item.value[2];
    *order = item.value[3];
    return is_there;
}

bool stream_find_token(struct stream *stream, struct stream_token *token, uint64_t now_ms)
{
    return find_by_name(stream, find_producer(stream, token->producer), token, &(uint64_t){0}) &&
           token->added_ms >= oldest_ms(stream, now_ms);
}

static void remove_token(struct stream *stream, uint64_t producer, uint64_t added_ms, uint64_t order)
{
    const struct stream_item by_producer = {.kind = ITEM_TOKEN_BY_PRODUCER,
                                            .key = {producer, added_ms, order}};
    const struct stream_item by_time = {.kind = ITEM_TOKEN_BY_TIME, .key = {added_ms, order}};
    struct stream_item token = by_producer, name = by_time;
    if (stream_item_find(stream, &token)) {
        (void)stream_item_remove(
            stream, &(struct stream_item){.kind = ITEM_TOKEN, .key = {producer}, .name = token.text});
    }
    (void)stream_item_remove(stream, &by_producer);
    if (stream_items_of(stream, ITEM_TOKEN, producer).count == 0 && stream_item_find(stream, &name)) {
        (void)stream_item_remove(stream, &(struct stream_item){.kind = ITEM_PRODUCER, .name = name.text});
    }
    (void)stream_item_remove(stream, &by_time);
}

static void remove_expired(struct stream *stream, uint64_t now_ms)
{
    for (int i = 0; i < EXPIRED_PER_ADD; i++) {
        const struct stream_range all = stream_items_of(stream, ITEM_TOKEN_BY_TIME, 0);
        struct stream_item oldest = {.kind = ITEM_TOKEN_BY_TIME};
        if (all.count == 0 || !stream_item_at(stream, all.first, &oldest) ||
            oldest.key[0] >= oldest_ms(stream, now_ms)) {
            return;
        }
        remove_token(stream, oldest.value[0], oldest.key[0], oldest.key[1]);
    }
}

/* Removes the token of the same name, or the oldest of a producer that has enough. */
static void make_room(struct stream *stream, uint64_t producer, struct stream_token token)
{
    const struct stream_range own = stream_items_of(stream, ITEM_TOKEN_BY_PRODUCER, producer);
    struct stream_item oldest = {.kind = ITEM_TOKEN_BY_PRODUCER};
    uint64_t order;
    if (find_by_name(stream, producer, &token, &order)) {
        remove_token(stream, producer, token.added_ms, order);
    } else if (own.count >= stream->head.tokens_max && stream_item_at(stream, own.first, &oldest)) {
        remove_token(stream, producer, oldest.key[1], oldest.key[2]);
    }
}

void stream_add_token(struct stream *stream, const struct stream_token *token, uint64_t now_ms)
{
    remove_expired(stream, now_ms);
    uint64_t producer = find_producer(stream, token->producer);
    if (producer != 0) {
        make_room(stream, producer, *token);
    } else {
        producer = stream_new_number(stream);
    }
    const uint64_t ms = token->added_ms, order = stream_new_number(stream);
    const struct stream_item items[] = {
        {.kind = ITEM_PRODUCER, .name = token->producer, .value = {producer}},
        {.kind = ITEM_TOKEN,
         .key = {producer},
         .name = token->name,
         .value = {token->id.ms, token->id.sequence, ms, order}},
        {.kind = ITEM_TOKEN_BY_PRODUCER, .key = {producer, ms, order}, .text = token->name},
        {.kind = ITEM_TOKEN_BY_TIME, .key = {ms, order}, .value = {producer}, .text = token->producer},
    };
    for (size_t i = 0; i < sizeof items / sizeof *items; i++) {
        stream_item_put(stream, &items[i]);
    }
    stream->head.tokens_added_count++;
}

struct stream_range stream_token_items(struct stream *stream)
{
    return stream_items_between(
        stream, &(struct stream_item){.kind = ITEM_PRODUCER},
        &(struct stream_item){.kind = ITEM_TOKEN_BY_TIME, .key = {UINT64_MAX, UINT64_MAX}});
}

struct stream_range stream_producers(struct stream *stream)
{
    return stream_items_of(stream, ITEM_PRODUCER, 0);
}

struct stream_range stream_producer_at(struct stream *stream, uint64_t position, uint64_t now_ms,
                                       struct argument *name)
{
    struct stream_item item = {.kind = ITEM_PRODUCER};
    (void)stream_item_at(stream, position, &item);
    *name = item.name;
    const struct stream_item first = {.kind = ITEM_TOKEN_BY_PRODUCER,
                                      .key = {item.value[0], oldest_ms(stream, now_ms)}};
    const struct stream_item last = {.kind = ITEM_TOKEN_BY_PRODUCER, .key = {item.value[0], UINT64_MAX}};
    return stream_items_between(stream, &first, &last);
}

bool stream_token_at(struct stream *stream, uint64_t position, struct stream_token *token)
{
    struct stream_item item = {.kind = ITEM_TOKEN_BY_PRODUCER};
    const bool is_there = stream_item_at(stream, position, &item);
    token->name = item.text;
    return is_there && find_by_name(stream, item.key[0], token, &(uint64_t){0});
}
