/* input_files.h: maps what move->argument names: a file, a pipe ("-"), or an append-only directory. */
#ifndef INPUT_FILES_H
#define INPUT_FILES_H

#include "redis_modules.h"

/* RDB data, commands, or both in that order. */
struct input_file {
    struct dialect dialect; /* by its RDB part, once that is checked */
    char *name;
    struct argument bytes;
    uint64_t base;                 /* offsets from here on are unique among the files */
    size_t keys_end, commands_end; /* of what is sound; the first pass sets them */
    bool is_base; /* of an append-only directory, by its name or by what the first pass has read */
};

struct input_files {
    struct input_file *items;
    uint32_t count, capacity;
    bool has_manifest;
    bool is_salvaged; /* the first pass has left out what comes after some damage */
};

void input_files_open(struct input_files *files, struct move *move);
/* After the first pass. Ends kvcli if later writes are in files that were not named, unless --anyway. */
void input_files_require_latest(const struct input_files *files, struct move *move);
bool input_file_is_rdb(const struct input_file *file);
/* A small file as UTF-8; free() it. NULL: *problem says why not. */
char *input_text_read(const char *path, const char **problem);
/* Splits a line in place, with quotes as Redis takes them. Returns the number of words; -1: unbalanced. */
int input_text_split(char *line, char **words, int count_max);

#endif
