/* sim_draft.h: a command that is being put together: its words as they are sent and as the trace shows them,
 * and what it asks. For sim_workload and its parts alone.
 */
#ifndef SIM_DRAFT_H
#define SIM_DRAFT_H

#include "command.h"
#include "sim_workload.h"

enum {
    SIM_DRAFT_WORDS_MAX = 128,
    SIM_DRAFT_WORD_BYTES = 32,
    SIM_DRAFT_VALUE_BYTES_MAX = 8192,
    SIM_DRAFT_LONG_KEYS = 2,
};

struct sim_draft {
    struct sim *sim;
    uint64_t client, connection;
    struct sim_command *command;
    struct byte_buffer *out;
    const char *words[SIM_DRAFT_WORDS_MAX];
    size_t sizes[SIM_DRAFT_WORDS_MAX];
    const char *shown[SIM_DRAFT_WORDS_MAX]; /* in the trace, for the word itself */
    uint32_t count;
    char long_keys[SIM_DRAFT_LONG_KEYS][COMMAND_KEY_BYTES_MAX];
    char memory[SIM_DRAFT_WORDS_MAX][SIM_DRAFT_WORD_BYTES];
    char value[SIM_DRAFT_VALUE_BYTES_MAX];
    size_t value_bytes;
    char *large_value; /* NULL: none; freed when the draft is sent */
};

void sim_draft_begin(struct sim_draft *draft, struct sim *sim, uint64_t client, uint64_t connection,
                     struct sim_command *command, struct byte_buffer *out);

/* Words are borrowed until the draft is sent; numbers are not. */
void sim_draft_add(struct sim_draft *draft, const char *word);
void sim_draft_add_bytes(struct sim_draft *draft, const char *bytes, size_t size);
void sim_draft_add_number(struct sim_draft *draft, int64_t number);
/* With odd keys, k0 is the empty key, k1, a1 and e1 hold bytes of all kinds, and a0 has 510 bytes. With long
 * keys a0 and a1 are as long as a key can be, and differ in the last byte. */
void sim_draft_add_key(struct sim_draft *draft, uint32_t key);
/* A value that nobody else writes, in draft->value. */
void sim_draft_draw_value(struct sim_draft *draft);
/* One of 64 KiB to 8 MiB, in draft->large_value. Returns its bytes. */
size_t sim_draft_draw_large_value(struct sim_draft *draft);

/* The words from `first` on, which stay the draft's. Returns how many they are. */
uint32_t sim_draft_arguments(const struct sim_draft *draft, uint32_t first,
                             struct argument arguments[SIM_DRAFT_WORDS_MAX]);

/* As one request. Then the next one may begin. */
void sim_draft_send(struct sim_draft *draft);

#endif
