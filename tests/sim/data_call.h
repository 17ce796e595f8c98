/* data_call.h: a command that the model carries out, and what all commands need: keys, answers, numbers. For
 * the files of the model alone (data_model.h). */
#ifndef DATA_CALL_H
#define DATA_CALL_H

#include "data_model.h"

enum { DATA_NUMBER_BYTES = 24 };

struct data_call {
    struct data_model *model;
    const struct argument *arguments;
    uint32_t count;
    struct data_asker asker;
    struct answer *answer; /* nil at first */
};

/* A copy of a model takes keys from it when they are first named. Of each that may have expired or not, one
 * bit of `gone` decides. */
struct data_view {
    struct data_model *base;
    struct data_asker asker;
    uint32_t gone;
    unsigned doubtful_count; /* such keys so far */
};

void *data_resize(void *array, size_t count, size_t element_bytes); /* never NULL */
/* A copy that stays as long as the model. */
struct argument data_keep(struct data_model *model, struct argument bytes);
bool data_is_word(const struct argument *argument, const char *word);
int data_compare(struct argument left, struct argument right);

/* ---- keys ---- */

/* Of the selected database. Also one that does not exist has a place, which stays. */
struct data_key *data_find_key(struct data_model *model, const struct argument *name);
/* The key of a write, without what has expired. */
struct data_key *data_touch(const struct data_call *call, uint32_t argument);
/* It is an empty string, and keeps its expiry. */
void data_clear_key(struct data_key *key);
void data_remove_key(struct data_key *key);
/* Without the expiry. */
void data_copy_value(struct data_key *to, const struct data_key *from);

/* In log time. */
uint64_t data_due_ms(const struct data_model *model, const struct data_expiry *expiry);
bool data_is_due(const struct data_model *model, const struct data_key *key);

/* What a read of one key may find. */
struct data_sight {
    bool alive, gone;
};

struct data_sight data_look(const struct data_model *model, const struct data_key *key,
                            struct data_asker asker);

/* Whether a field may be left, and whether none may. */
struct data_sight data_look_at_fields(const struct data_model *model, const struct data_key *key,
                                      struct data_asker asker);

/* ---- answers ---- */

struct answer data_text(enum answer_type type, const void *bytes, size_t size);
void data_answer_integer(const struct data_call *call, int64_t integer);
void data_answer_ok(const struct data_call *call);
/* `code`: the first word; others are not compared. */
void data_answer_error(const struct data_call *call, const char *code);

/* ---- numbers ---- */

/* As Redis reads it: in the one way in which it would be written. */
bool data_parse_number(const void *bytes, size_t size, int64_t *number);
int64_t data_number_at(const struct data_call *call, uint32_t argument);

/* ---- data_collections.c ---- */

/* False: it is no command for a collection. */
bool data_run_collection(const struct data_call *call);

#endif
