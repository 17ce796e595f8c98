/* kept_messages.c: see kept_messages.h. */
#include "kept_messages.h"

#include <string.h>

enum {
    LARGE_PARTS = 4, /* of all bytes. A larger text would push out those of all other channels */
    LOOK_MS = 1000,
};

/* Before channel and text. */
struct head {
    struct message_stamp stamp;
    uint32_t channel_size, text_size;
    uint8_t kind, lacks_text;
    uint64_t added_ms;
} __attribute__((packed));

static struct head read_head(const struct kept_messages *kept, size_t at)
{
    struct head head;
    memcpy(&head, byte_buffer_front(&kept->bytes) + at, sizeof head);
    return head;
}

static size_t size_of(struct head head)
{
    return sizeof head + head.channel_size + head.text_size;
}

static void drop_first(struct kept_messages *kept)
{
    const struct head head = read_head(kept, 0);
    kept->first = message_place_after(head.stamp.place);
    byte_buffer_consume(&kept->bytes, size_of(head));
}

void kept_messages_restart(struct kept_messages *kept, struct message_place first)
{
    byte_buffer_deinit(&kept->bytes);
    kept->first = first;
}

void kept_messages_add(struct kept_messages *kept, const struct published *message,
                       struct message_stamp stamp, uint64_t now_ms, size_t bytes_max)
{
    const bool is_large = message->text.size > bytes_max / LARGE_PARTS;
    const struct head head = {.stamp = stamp,
                              .channel_size = (uint32_t)message->channel.size,
                              .text_size = is_large ? 0 : (uint32_t)message->text.size,
                              .kind = (uint8_t)message->kind,
                              .lacks_text = is_large,
                              .added_ms = now_ms};
    while (byte_buffer_size(&kept->bytes) > 0 && byte_buffer_size(&kept->bytes) + size_of(head) > bytes_max) {
        drop_first(kept);
    }
    byte_buffer_append(&kept->bytes, &head, sizeof head);
    byte_buffer_append(&kept->bytes, message->channel.bytes, head.channel_size);
    byte_buffer_append(&kept->bytes, message->text.bytes, head.text_size);
}

void kept_messages_drop_old(struct kept_messages *kept, uint64_t now_ms)
{
    if (now_ms < kept_messages_deadline_ms(kept)) {
        return;
    }
    while (byte_buffer_size(&kept->bytes) > 0 && now_ms - read_head(kept, 0).added_ms > MESSAGES_KEPT_MS) {
        drop_first(kept);
    }
    byte_buffer_shrink(&kept->bytes, 0);
    kept->due_ms = now_ms + LOOK_MS;
}

uint64_t kept_messages_deadline_ms(const struct kept_messages *kept)
{
    return byte_buffer_size(&kept->bytes) == 0 ? UINT64_MAX : kept->due_ms;
}

bool kept_messages_next(const struct kept_messages *kept, size_t *at, struct kept_message *next)
{
    if (*at == byte_buffer_size(&kept->bytes)) {
        return false;
    }
    const struct head head = read_head(kept, *at);
    const uint8_t *channel = byte_buffer_front(&kept->bytes) + *at + sizeof head;
    *next = (struct kept_message){.message = {(enum channel_kind)head.kind,
                                              {channel, head.channel_size},
                                              {channel + head.channel_size, head.text_size}},
                                  .stamp = head.stamp,
                                  .lacks_text = head.lacks_text != 0};
    *at += size_of(head);
    return true;
}
