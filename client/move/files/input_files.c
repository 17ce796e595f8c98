/* input_files.c: see input_files.h. */
#include "input_files.h"

#include "allocate.h"
#include "quoted_words.h"
#include "rdb_file.h"
#include "scratch_file.h"
#include "typed_text.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

char *input_text_read(const char *path, const char **problem)
{
    enum { BYTES_MAX = 16 << 20 };
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        *problem = strerror(errno);
        return NULL;
    }
    uint8_t *bytes = allocate(BYTES_MAX);
    const size_t size = fread(bytes, 1, BYTES_MAX, file);
    *problem = ferror(file) ? strerror(errno) : size == BYTES_MAX ? "it has over 16 MiB" : NULL;
    char *text = *problem == NULL ? typed_text_decode(bytes, size, problem) : NULL;
    (void)fclose(file);
    free(bytes);
    return text;
}

int input_text_split(char *line, char **words, int count_max)
{
    line = typed_text_trim(line);
    uint8_t *copy = allocate_copy(line, strlen(line));
    struct quoted_words rest = {copy, copy + (line[0] == '#' ? 0 : strlen(line)), (uint8_t *)line};
    enum quoted_words_result result = QUOTED_WORDS_END;
    int count = 0;
    while (count < count_max && (result = quoted_words_next(&rest)) == QUOTED_WORDS_WORD) {
        words[count++] = line;
        *rest.to++ = '\0';
        line = (char *)rest.to;
    }
    free(copy);
    return result == QUOTED_WORDS_UNBALANCED ? -1 : count;
}

bool input_file_is_rdb(const struct input_file *file)
{
    return rdb_file_open(&(struct rdb_file){0}, file->bytes);
}

static int copy_pipe(struct move *move, int from, const char *path)
{
    uint8_t bytes[1 << 16];
    const int fd = scratch_file_open(move);
    uint64_t total = 0;
    for (ssize_t size; (size = read(from, bytes, sizeof bytes)) != 0; total += (size_t)size) {
        if (size < 0) {
            MOVE_FAIL(move, "cannot read %s: %s", path, strerror(errno));
        }
        scratch_file_append(move, fd, (struct argument){bytes, (size_t)size});
        move_show(move, "reading", "Reading: %s", SIZE_TEXT(total));
    }
    return fd;
}

static void add_file(struct input_files *files, struct move *move, const char *path)
{
    const int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    struct stat facts;
    if (fd < 0 || fstat(fd, &facts) != 0) {
        MOVE_FAIL(move, "cannot open %s: %s%s", path, strerror(errno),
                  strchr(path, ':') != NULL ? ". A server is redis://HOST:PORT." : "");
    }
    files->items = allocate_reserve(files->items, &files->capacity, files->count + 1, sizeof *files->items);
    struct input_file *file = &files->items[files->count];
    *file = (struct input_file){
        .name = allocate_format("%s", path),
        .bytes = scratch_file_map(move, S_ISREG(facts.st_mode) ? fd : copy_pipe(move, fd, path)),
        .base = files->count == 0 ? 0 : file[-1].base + file[-1].bytes.size + 1};
    files->count++;
}

/* ---- a manifest: lines of "file NAME seq NUMBER type LETTER" ---- */

static const char *word_after(char **words, int count, const char *name)
{
    for (int i = 0; i + 1 < count; i += 2) {
        if (strcasecmp(words[i], name) == 0) {
            return words[i + 1];
        }
    }
    return "";
}

static void add_listed(struct input_files *files, struct move *move, const char *manifest, const char *wanted)
{
    enum { WORDS_MAX = 16 };
    const char *problem;
    char *text = input_text_read(manifest, &problem), *copy = allocate_format("%s", manifest),
         *words[WORDS_MAX];
    const char *directory = dirname(copy);
    uint64_t before = 0;
    if (text == NULL) {
        MOVE_FAIL(move, "cannot read %s: %s", manifest, problem);
    }
    for (char *rest = text, *line; (line = strsep(&rest, "\r\n")) != NULL;) {
        const int count = input_text_split(line, words, WORDS_MAX);
        const char *name = word_after(words, count, "file"), *type = word_after(words, count, "type");
        const uint64_t number = strtoull(word_after(words, count, "seq"), NULL, 10);
        const bool is_wanted = strcasecmp(type, wanted) == 0;
        if (count != 0 &&
            (name[0] == '\0' || strchr(name, '/') != NULL ||
             !word_is_among(argument_of_text(type), "b h i") || (is_wanted && number <= before))) {
            MOVE_FAIL(move, "%s is damaged: the line of '%s' is incomplete or out of order", manifest, name);
        }
        if (is_wanted) {
            char *path = allocate_format("%s/%s", directory, name);
            add_file(files, move, path);
            free(path);
            before = wanted[0] == 'b' ? UINT64_MAX : number;
        }
    }
    free(text);
    free(copy);
}

static void add_manifest(struct input_files *files, struct move *move, const char *path)
{
    files->has_manifest = true;
    add_listed(files, move, path, "b");
    add_listed(files, move, path, "i");
    if (files->count == 0) {
        MOVE_FAIL(move, "%s lists no files", path);
    }
}

static int is_manifest(const struct dirent *entry)
{
    return typed_text_ends_with(entry->d_name, ".manifest") && entry->d_name[0] != '.' &&
           strncmp(entry->d_name, "temp-", 5) != 0;
}

void input_files_open(struct input_files *files, struct move *move)
{
    const char *path = move->argument;
    struct dirent **found;
    const int count = scandir(path, &found, is_manifest, NULL);
    *files = (struct input_files){0};
    if (count == 1) {
        char *manifest = allocate_format("%s/%s", path, found[0]->d_name);
        add_manifest(files, move, manifest);
        free(manifest);
        free(found[0]);
        free(found);
    } else if (count >= 0) {
        MOVE_FAIL(move, "the directory %s has %d manifests. Name a file, or Redis' appendonlydir.", path,
                  count);
    } else if (typed_text_ends_with(path, ".manifest")) {
        add_manifest(files, move, path);
    } else if (typed_text_ends_with(path, ".incr.aof")) {
        MOVE_FAIL(move, "%s has only the latest writes. Name its directory.", path);
    } else {
        add_file(files, move, path);
        files->items[0].is_base =
            typed_text_ends_with(path, ".base.rdb") || typed_text_ends_with(path, ".base.aof");
        if (files->items[0].bytes.size == 0) {
            MOVE_FAIL(move, "%s is empty", path);
        }
    }
}

/* A server that has both loads the append-only files. */
static void warn_of_newer_files(struct move *move)
{
    char *copy = allocate_format("%s", move->argument);
    char *pattern = allocate_format("%s/{appendonly.aof,appendonlydir/*.incr.aof}", dirname(copy));
    struct stat ours, theirs;
    glob_t found;
    if (stat(move->argument, &ours) == 0 && glob(pattern, GLOB_BRACE, NULL, &found) == 0) {
        for (size_t i = 0; i < found.gl_pathc; i++) {
            if (stat(found.gl_pathv[i], &theirs) == 0 && theirs.st_mtime > ours.st_mtime) {
                move_say(move, "warning", "%s is newer than %s, so it may have later writes.",
                         found.gl_pathv[i], move->argument);
            }
        }
        globfree(&found);
    }
    free(pattern);
    free(copy);
}

void input_files_require_latest(const struct input_files *files, struct move *move)
{
    const struct input_file *file = &files->items[0];
    const bool is_joined = input_file_is_rdb(file) && file->commands_end > file->keys_end + 1;
    if (files->has_manifest || is_joined) {
        return;
    }
    if (file->is_base && !move_has(move, OPTION_ANYWAY)) {
        MOVE_FAIL(move,
                  "%s is only the base of an append-only directory, and lacks the later writes. Name the "
                  "directory. If the rest is lost, add --anyway.",
                  file->name);
    }
    warn_of_newer_files(move);
}
