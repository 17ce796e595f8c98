/* key_tokens.c: see key_tokens.h. */
#include "key_tokens.h"

#include "storage_hash.h"

enum {
    /* The smallest node takes these in one write. */
    TOKENS_MAX = 50000,
    TOKENS_BYTES_MAX = 2 << 20,
    NAMED_STREAMS_MAX = 100,
    SETTING_DEFAULT = 100, /* of both settings, in Redis and in kvd */
};

static const struct token_loss
    TOO_MANY = {"streams with over 50,000 tokens of XADD IDMP, or over 2 MiB of them",
                "Those from before the import do not move. Follow the server with PSYNC for IDMP-DURATION "
                "before you switch.",
                "has over 50,000 tokens of XADD IDMP, or over 2 MiB of them, so they are not copied"},
    UNREAD = {"streams with tokens of XADD IDMP that are large, or cannot be read by DUMP",
              "With --by-scan, the tokens move only by DUMP, and only if the stream has at most 32 MiB.",
              "is too large for DUMP, or DUMP is refused, so its tokens of XADD IDMP are not copied"},
    OF_CONTENT =
        {"streams with tokens that may come from XADD IDMPAUTO",
         "kvd computes other tokens. Follow the server with PSYNC for IDMP-DURATION before you switch.",
         "may have tokens of XADD IDMPAUTO, which differ between Redis and kvd"},
    NO_PLACE = {.warning = "loses its tokens of XADD IDMP and its settings of XCFGSET, which need Redis 8.6"};

static bool are_too_many(const struct rdb_tokens *tokens)
{
    return tokens->count > TOKENS_MAX || tokens->bytes > TOKENS_BYTES_MAX;
}

const struct token_loss *key_tokens_loss(const struct rdb_tokens *tokens)
{
    return are_too_many(tokens)                             ? &TOO_MANY
           : tokens->count > 0 && tokens->encoded.size == 0 ? &UNREAD
           : tokens->may_be_of_content                      ? &OF_CONTENT
                                                            : NULL;
}

/* A busy stream is copied again and again, but named once. */
static void warn(struct steps *steps, const struct moved_key *key, const struct token_loss *loss)
{
    struct byte_buffer *named = &steps->named_streams;
    const size_t count = byte_buffer_size(named) / sizeof(uint64_t);
    const uint64_t hash = storage_hash_key(key->database + (uintptr_t)loss, key->name.bytes, key->name.size);
    if (loss == NULL || count == NAMED_STREAMS_MAX ||
        (count > 0 &&
         memmem(byte_buffer_front(named), byte_buffer_size(named), &hash, sizeof hash) != NULL)) {
        return;
    }
    byte_buffer_append(named, &hash, sizeof hash);
    move_say(steps->wire.move, "warning", "The stream %s %s. A retried XADD may add its entry again.%s",
             QUOTED(key->name), loss->warning,
             count + 1 == NAMED_STREAMS_MAX ? " Further such streams are not named." : "");
}

void key_tokens_begin(struct steps *steps, const struct moved_key *key, const struct rdb_tokens *tokens)
{
    struct byte_buffer payload = {0};
    if (steps->takes_tokens && tokens->count > 0 && tokens->encoded.size > 0 && !are_too_many(tokens)) {
        rdb_value_write_tokens(tokens, &payload);
        const struct argument bytes = argument_of_buffer(&payload);
        steps_add(steps, key->database, "RESTORE %p 0 %p", &key->name, &bytes);
    }
    byte_buffer_deinit(&payload);
}

/* Redis 8.6 has settings for every stream. In kvd, one that has none stays readable for older clients. */
void key_tokens_end(struct steps *steps, const struct moved_key *key, const struct rdb_element *end)
{
    const struct stream_head *head = &end->stream->head;
    if (head->tokens_max == 0) {
        return;
    }
    warn(steps, key, steps->takes_tokens ? key_tokens_loss(&end->tokens) : &NO_PLACE);
    if (steps->takes_tokens &&
        (head->token_seconds != steps->token_seconds || head->tokens_max != steps->tokens_max)) {
        steps_add(steps, key->database, "XCFGSET %p IDMP-DURATION %lu IDMP-MAXSIZE %lu", &key->name,
                  head->token_seconds, head->tokens_max);
    } else {
        steps_add_nothing(steps);
    }
}

static void find_content_tokens(void *has_some, const struct rdb_element *element)
{
    *(bool *)has_some = element->tokens.may_be_of_content;
}

void key_tokens_restore(struct steps *steps, const struct moved_key *key, struct argument payload)
{
    struct byte_buffer older = {0};
    bool has_content_tokens = false;
    if (steps->takes_tokens) {
        (void)rdb_value_read_payload(payload, find_content_tokens, &has_content_tokens);
        warn(steps, key, has_content_tokens ? &OF_CONTENT : NULL);
    } else {
        rdb_value_write_without_tokens(payload, &older);
        payload = argument_of_buffer(&older);
        warn(steps, key, &NO_PLACE);
    }
    steps_add(steps, key->database, "RESTORE %p %lu %p ABSTTL REPLACE", &key->name, key->expiry_ms, &payload);
    byte_buffer_deinit(&older);
}

/* ---- the settings of the server ---- */

/* 0: the server lacks it, or does not tell. */
static uint64_t setting_of(struct wire *server, const char *name)
{
    return answer_number(answer_field(server->is_kvd ? wire_ask_kvd(server, "CONFIG GET %s", name)
                                                     : wire_ask(server, "CONFIG GET %s", name),
                                      name));
}

static void move_setting(struct wire *source, struct wire *target, bool may_set, const char *name)
{
    const uint64_t wanted = setting_of(source, name), found = setting_of(target, name);
    const char *side = target->is_kvd ? "kvd" : target->name;
    if (wanted == 0 || wanted == (found == 0 ? SETTING_DEFAULT : found)) {
        return;
    }
    if (may_set && found == SETTING_DEFAULT &&
        !answer_failed(wire_ask(target, "CONFIG SET %s %lu", name, wanted))) {
        move_say(target->move, "setting", "kvcli has run CONFIG SET %s %lu in %s, as the source has it.%s",
                 name, wanted, side, target->is_kvd ? "" : " CONFIG REWRITE saves it there.");
    } else {
        move_say(target->move, "warning", "The source has %s %lu, and %s does not. New streams there %s.",
                 name, wanted, side,
                 found == 0 ? "need Redis 8.6 and that setting"
                            : "go by its own setting, until you change that with CONFIG SET");
    }
}

void key_tokens_move_settings(struct wire *source, struct wire *target, bool may_set)
{
    move_setting(source, target, may_set, "stream-idmp-duration");
    move_setting(source, target, may_set, "stream-idmp-maxsize");
}
