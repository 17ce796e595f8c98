/* apply_prefetch.c: see apply_prefetch.h. */
#include "apply_prefetch.h"

#include "command_categories.h"
#include "double_text.h"
#include "map.h"
#include "map_pages.h"
#include "transaction_walk.h"
#include "tree_prefetch.h"

enum { INNER_COMMANDS_MAX = 16, SHORT_BYTES_MAX = 4096, GUESSES_MAX = 32, SCORE_TEXT_BYTES_MAX = 32 };

/* What a command probably changes. */
struct guess {
    struct argument member, score;
};

struct guesses {
    size_t count;
    struct guess list[GUESSES_MAX];
    struct map_next_key keys[GUESSES_MAX];
};

/* Most commands end with a member, or with a field and its value. */
static void maybe_guess(const struct command_call *call, struct guesses *guesses)
{
    const struct command *command = call->command;
    if ((command->group != GROUP_HASH && command->group != GROUP_SET && command->group != GROUP_SORTED_SET) ||
        (command->flags & COMMAND_TAKES_TURNS) != 0 || call->count < 3 ||
        call->arguments[1].size > MAP_SHORT_KEY_BYTES_MAX || guesses->count == GUESSES_MAX) {
        return;
    }
    const struct argument *key = &call->arguments[1], *last = &call->arguments[call->count - 1];
    const bool adds = (command->flags & COMMAND_GROWS) != 0;
    guesses->keys[guesses->count] = (struct map_next_key){key->bytes, key->size, call->database};
    guesses->list[guesses->count++] =
        (struct guess){last[adds && command->group == GROUP_HASH ? -1 : 0],
                       adds && command->group == GROUP_SORTED_SET ? last[-1] : (struct argument){0}};
}

static void guess_inside(const struct command_call *call, struct guesses *guesses)
{
    struct transaction_walk walk = transaction_begin_walk(call->arguments, call->count);
    for (int i = 0; i < INNER_COMMANDS_MAX && walk.left > 0 && walk.next->size <= SHORT_BYTES_MAX &&
                    transaction_walk_next(&walk);
         i++) {
        maybe_guess(&walk.call, guesses);
    }
    transaction_end_walk(&walk);
}

static void maybe_add_probes(struct map *map, const struct map_next_key *key, const struct guess *guess,
                             struct tree_prefetch *prefetch)
{
    struct map_value value;
    if (!map_peek(map, key->database, key->bytes, key->size, &value) || !value.has_nodes ||
        !map_type_is_collection(value.type)) {
        return;
    }
    const struct tree_home home = {.calls = &MAP_NODE_CALLS,
                                   .map = map,
                                   .database = key->database,
                                   .hash_seed = map_get_meta(map)->hash_seed};
    uint8_t bytes[SCORE_BYTES];
    double score;
    struct collection it;
    const bool has_score = guess->score.size <= SCORE_TEXT_BYTES_MAX &&
                           double_text_read(guess->score.bytes, guess->score.size, &score);
    score_write(bytes, has_score ? score : 0);
    collection_open(&it, &home, (enum collection_type)value.type,
                    &(struct collection_value){true, value.bytes, value.size});
    tree_prefetch_add(prefetch, &it, guess->member, has_score ? bytes : NULL);
    collection_close(&it);
}

static void prefetch_members(struct map *map, const struct guesses *guesses)
{
    struct map_task nobody_waits = {0}, *before = map_set_task(map, &nobody_waits);
    struct tree_prefetch prefetch;
    prefetch.count = 0;
    map_prefetch_keys(map, guesses->keys, guesses->count);
    for (size_t i = 0; i < guesses->count; i++) {
        maybe_add_probes(map, &guesses->keys[i], &guesses->list[i], &prefetch);
    }
    tree_prefetch_run(&prefetch, &MAP_NODE_CALLS, map);
    (void)map_set_task(map, before);
}

void apply_prefetch(struct map *map, const struct entry_commands *commands, uint32_t number)
{
    const uint32_t end = number + APPLY_PREFETCH_STEP;
    struct guesses guesses;
    guesses.count = 0;
    for (uint32_t i = number == 0 ? 0 : end; i < commands->count && i < end + APPLY_PREFETCH_STEP; i++) {
        map_prefetch_place(map, commands->list[i].database, commands->list[i].key_hash);
    }
    for (uint32_t i = number; i < commands->count && i < end; i++) {
        const struct entry_command *next = &commands->list[i];
        map_prefetch_entry(map, next->database, next->key_hash);
        if ((next->command->flags & (COMMAND_COLLECTION | COMMAND_TRANSACTION)) != 0) {
            const struct command_call call = entry_commands_call(commands, i);
            (transaction_is(call.command) ? guess_inside : maybe_guess)(&call, &guesses);
        }
    }
    if (guesses.count > 1 && !map_is_cold(map)) {
        prefetch_members(map, &guesses);
    }
}
