/* load_names.c: see load_names.h. */
#include "load_names.h"

#include <stdio.h>
#include <string.h>

enum { TAIL_BYTES = 12 }; /* of a long name: keys mostly differ at their ends */
enum { PART_CHARACTERS_MAX = 80, SHA1_DIGITS = 40, SHA1_DIGITS_SHOWN = 8 };

static struct argument take_part(struct argument *rest)
{
    const struct argument part = {rest->bytes, strnlen((const char *)rest->bytes, rest->size)};
    const size_t taken = part.size + (part.size < rest->size);

    *rest = (struct argument){rest->bytes + taken, rest->size - taken};
    return part;
}

struct load_parts load_names_split(const struct node_view *view, enum load_kind kind,
                                   const struct load_name *name)
{
    const struct node_view_reader *reader = &view->reader;
    struct load_parts parts = {.name = name->text};

    if (kind == LOAD_KEYS) {
        /* No pattern can be matched with a name that is cut. Who may read all keys may read the empty one. */
        const bool is_seen =
            reader->may_see_key != NULL && reader->may_see_key(reader->client, name->database, &name->text) &&
            (!name->is_cut ||
             reader->may_see_key(reader->client, name->database, &(struct argument){name->text.bytes, 0}));
        return is_seen ? parts : (struct load_parts){0};
    }
    if (kind != LOAD_COMMANDS) {
        parts.user = take_part(&parts.name);
    }
    if (kind == LOAD_CLIENTS) {
        parts.host = take_part(&parts.name);
    }
    return reader->may_see_clients ? parts
           : kind == LOAD_CLIENTS  ? (struct load_parts){0}
                                   : (struct load_parts){.name = parts.name};
}

static void add_words(struct load_label *label, const char *words)
{
    const size_t used = strlen(label->text);

    (void)snprintf(label->text + used, sizeof label->text - used, "%s", words);
}

/* False: it is cut. */
static bool add_part(struct load_label *label, const char *before, struct argument part,
                     size_t characters_max)
{
    size_t i = 0;

    add_words(label, before);
    for (size_t characters = 0; i < part.size && characters < characters_max; i++) {
        const uint8_t byte = part.bytes[i];
        char text[8] = {(char)byte};

        if (byte < ' ' || byte > '~' || byte == '\\' || byte == '"') {
            (void)snprintf(text, sizeof text, "\\x%02x", byte);
        }
        add_words(label, text);
        characters += strlen(text);
    }
    add_words(label, i < part.size ? "..." : "");
    return i == part.size;
}

struct load_label load_names_label(const struct node_view *view, enum load_kind kind,
                                   const struct load_name *name)
{
    const struct load_parts parts = load_names_split(view, kind, name);
    struct load_label label = {""};

    if (parts.name.bytes == NULL) {
        return (struct load_label){"(hidden)"};
    }
    if (kind == LOAD_CLIENTS && parts.name.size == 0) {
        add_words(&label, "(no name)");
    } else if (kind == LOAD_CLIENTS || kind == LOAD_KEYS) {
        if (!add_part(&label, "\"", parts.name, PART_CHARACTERS_MAX) && !name->is_cut) {
            add_part(&label, "",
                     (struct argument){parts.name.bytes + parts.name.size - TAIL_BYTES, TAIL_BYTES},
                     PART_CHARACTERS_MAX);
        }
        add_words(&label, "\"");
    } else {
        add_part(&label, "", parts.name,
                 parts.name.size == SHA1_DIGITS ? SHA1_DIGITS_SHOWN : PART_CHARACTERS_MAX);
    }
    if (name->database != 0) {
        char words[32];

        (void)snprintf(words, sizeof words, " in database %u", name->database);
        add_words(&label, words);
    }
    if (parts.user.size > 0) {
        add_part(&label, " of user ", parts.user, PART_CHARACTERS_MAX);
    }
    if (parts.host.size > 0) {
        add_part(&label, " at ", parts.host, PART_CHARACTERS_MAX);
    }
    return label;
}
