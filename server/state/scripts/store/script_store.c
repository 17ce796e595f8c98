/* script_store.c: see script_store.h. Changes are rare, and may cost what moving some entries costs. */
#include "script_store.h"

#include "allocate.h"
#include "command_codec.h"
#include "script_change.h"
#include "storage_bytes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

void script_store_init(struct script_store *store)
{
    *store = (struct script_store){0};
    script_texts_init(&store->texts);
    script_texts_init(&store->sent);
}

size_t script_store_library_bytes(const struct function_library *library)
{
    size_t bytes = strlen(library->name) + library->code_size + SCRIPT_STORE_ITEM_BYTES;
    for (uint32_t i = 0; i < library->functions_count; i++) {
        const struct function *function = &library->functions[i];
        bytes += strlen(function->name) + SCRIPT_STORE_ITEM_BYTES;
        bytes += function->description == NULL ? 0 : strlen(function->description);
    }
    return bytes;
}

static void clear_texts(struct script_store *store)
{
    store->bytes -= store->texts.bytes;
    script_texts_clear(&store->texts);
    script_texts_clear(&store->sent);
}

static void add_text(struct script_store *store, const struct argument *text)
{
    char sha1[SHA1_HEX_BYTES];
    sha1_hex(text->bytes, text->size, sha1);
    script_texts_remove(&store->sent, sha1);
    store->bytes -= store->texts.bytes;
    script_texts_add(&store->texts, sha1, text);
    store->bytes += store->texts.bytes;
}

static void add_sent_text(struct script_store *store, const struct argument *text)
{
    char sha1[SHA1_HEX_BYTES];
    sha1_hex(text->bytes, text->size, sha1);
    if (script_texts_find(&store->texts, sha1) == NULL) {
        script_texts_add(&store->sent, sha1, text);
    }
}

static int compare_functions(const void *a, const void *b)
{
    const struct script_store_function *one = a;
    const struct script_store_function *other = b;
    return strcasecmp(one->library->functions[one->position].name,
                      other->library->functions[other->position].name);
}

/* The libraries change: sort_functions() follows. */
static void forget_functions(struct script_store *store)
{
    free(store->functions);
    store->functions = NULL;
    store->functions_count = 0;
}

static void sort_functions(struct script_store *store)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < store->libraries_count; i++) {
        count += store->libraries[i]->functions_count;
    }
    store->functions = allocate_zeroed(count + 1u, sizeof *store->functions);
    store->functions_count = 0;
    for (uint32_t i = 0; i < store->libraries_count; i++) {
        const struct function_library *library = store->libraries[i];
        for (uint32_t j = 0; j < library->functions_count; j++) {
            store->functions[store->functions_count++] =
                (struct script_store_function){.library = library, .position = j};
        }
    }
    qsort(store->functions, count, sizeof *store->functions, compare_functions);
}

static void clear_libraries(struct script_store *store)
{
    forget_functions(store);
    for (uint32_t i = 0; i < store->libraries_count; i++) {
        store->bytes -= script_store_library_bytes(store->libraries[i]);
        function_library_destroy(store->libraries[i]);
    }
    free(store->libraries);
    store->libraries = NULL;
    store->libraries_count = 0;
}

void script_store_deinit(struct script_store *store)
{
    clear_texts(store);
    clear_libraries(store);
    assert(store->bytes == 0);
}

/* ---- looking things up ---- */

const struct script_text *script_store_find_text(const struct script_store *store, const char *sha1)
{
    const struct script_text *loaded = script_texts_find(&store->texts, sha1);
    return loaded != NULL ? loaded : script_texts_find(&store->sent, sha1);
}

const struct script_text *script_store_use_text(struct script_store *store, const char *sha1)
{
    const struct script_text *loaded = script_texts_use(&store->texts, sha1);
    return loaded != NULL ? loaded : script_texts_use(&store->sent, sha1);
}

/* libraries_count: it is not there. */
static uint32_t library_position(const struct script_store *store, const void *name, size_t size)
{
    uint32_t i = 0;
    while (i < store->libraries_count && (strlen(store->libraries[i]->name) != size ||
                                          memcmp(store->libraries[i]->name, name, size) != 0)) {
        i++;
    }
    return i;
}

const struct function_library *script_store_find_library(const struct script_store *store, const void *name,
                                                         size_t size)
{
    uint32_t position = library_position(store, name, size);
    return position == store->libraries_count ? NULL : store->libraries[position];
}

struct name {
    const char *text;
    size_t size;
};

static int compare_name(const void *key, const void *entry)
{
    const struct name *name = key;
    const struct script_store_function *function = entry;
    const char *other = function->library->functions[function->position].name;
    int order = strncasecmp(name->text, other, name->size);
    return order == 0 && other[name->size] != '\0' ? -1 : order;
}

const struct script_store_function *script_store_find_function(const struct script_store *store,
                                                               const void *name, size_t size)
{
    struct name wanted = {.text = name, .size = size};
    bool has_end = memchr(name, '\0', size) != NULL; /* no name has one inside */
    return has_end || store->functions_count == 0 ? NULL
                                                  : bsearch(&wanted, store->functions, store->functions_count,
                                                            sizeof *store->functions, compare_name);
}

/* ---- changes ---- */

static void remove_library(struct script_store *store, const void *name, size_t size)
{
    uint32_t position = library_position(store, name, size);
    forget_functions(store);
    if (position < store->libraries_count) {
        store->bytes -= script_store_library_bytes(store->libraries[position]);
        function_library_destroy(store->libraries[position]);
        store->libraries_count--;
        for (uint32_t i = position; i < store->libraries_count; i++) {
            store->libraries[i] = store->libraries[i + 1];
        }
    }
}

/* Takes the library. */
static void put_library(struct script_store *store, struct function_library *library)
{
    remove_library(store, library->name, strlen(library->name));
    store->libraries = allocate_resized(store->libraries, store->libraries_count + 1u, sizeof(void *));
    store->libraries[store->libraries_count++] = library;
    store->bytes += script_store_library_bytes(library);
}

/* With `store` NULL it only looks whether this is a step. */
static bool apply_step(void *context, uint16_t step, const struct argument *arguments, uint32_t count)
{
    struct script_store *store = context;
    static const uint32_t ARGUMENTS[] = {[SCRIPT_CHANGE_ADD_TEXT] = 1,
                                         [SCRIPT_CHANGE_CLEAR_TEXTS] = 1,
                                         [SCRIPT_CHANGE_REMOVE_LIBRARY] = 1,
                                         [SCRIPT_CHANGE_ADD_SENT_TEXT] = 1,
                                         [SCRIPT_CHANGE_REMOVE_SENT_TEXT] = 1};
    if (step == SCRIPT_CHANGE_PUT_LIBRARY) {
        struct function_library *library = script_change_read_library(arguments, count);
        bool is_library = library != NULL;
        if (is_library && store != NULL) {
            put_library(store, library);
        } else {
            function_library_destroy(library);
        }
        return is_library;
    }
    if (step < SCRIPT_CHANGE_ADD_TEXT || step > SCRIPT_CHANGE_REMOVE_SENT_TEXT || count != ARGUMENTS[step] ||
        (step == SCRIPT_CHANGE_REMOVE_SENT_TEXT && arguments[0].size != SHA1_HEX_BYTES) ||
        (step == SCRIPT_CHANGE_CLEAR_TEXTS && arguments[0].size != sizeof store->clears)) {
        return false;
    }
    if (store == NULL) {
        return true;
    }
    if (step == SCRIPT_CHANGE_ADD_TEXT) {
        add_text(store, &arguments[0]);
    } else if (step == SCRIPT_CHANGE_ADD_SENT_TEXT) {
        add_sent_text(store, &arguments[0]);
    } else if (step == SCRIPT_CHANGE_REMOVE_SENT_TEXT) {
        script_texts_remove(&store->sent, (const char *)arguments[0].bytes);
    } else if (step == SCRIPT_CHANGE_REMOVE_LIBRARY) {
        remove_library(store, arguments[0].bytes, arguments[0].size);
    } else if (step == SCRIPT_CHANGE_CLEAR_TEXTS) {
        clear_texts(store);
        store->clears = storage_get_u64(arguments[0].bytes);
    } else {
        clear_libraries(store);
    }
    return true;
}

bool script_store_apply(struct script_store *store, const uint8_t *change, size_t size)
{
    if (!command_codec_visit_all(change, size, apply_step, NULL)) {
        return false;
    }
    bool is_well = command_codec_visit_all(change, size, apply_step, store);
    assert(is_well);
    if (store->functions == NULL) {
        sort_functions(store);
    }
    return true;
}

/* This one, and those used after it. */
static void write_texts(const struct script_text *text, struct byte_buffer *to)
{
    for (; text != NULL; text = TAILQ_NEXT(text, by_use)) {
        script_change_add_text(to, text->bytes, text->size);
    }
}

static void write_sent_texts(const struct script_texts *sent, struct byte_buffer *to)
{
    for (const struct script_text *text = TAILQ_FIRST(&sent->by_use); text != NULL;
         text = TAILQ_NEXT(text, by_use)) {
        script_change_add_sent_text(to, text->bytes, text->size);
    }
}

void script_store_write(const struct script_store *store, struct byte_buffer *to)
{
    script_change_clear_texts(to, store->clears);
    script_change_clear_libraries(to);
    write_texts(TAILQ_FIRST(&store->texts.by_use), to);
    write_sent_texts(&store->sent, to);
    for (uint32_t i = 0; i < store->libraries_count; i++) {
        script_change_put_library(to, store->libraries[i]);
    }
}

void script_store_write_forgetting(const struct script_store *store, size_t bytes_max, struct byte_buffer *to)
{
    const struct script_text *first = NULL, *next = TAILQ_LAST(&store->texts.by_use, script_text_list);
    size_t bytes = 0;
    while (next != NULL && bytes + script_texts_bytes_of(next->size) <= bytes_max) {
        bytes += script_texts_bytes_of(next->size);
        first = next;
        next = TAILQ_PREV(next, script_text_list, by_use);
    }
    script_change_clear_texts(to, store->clears); /* as it is: engines may keep what they have compiled */
    write_texts(first, to);
    write_sent_texts(&store->sent, to);
}

void script_store_write_sent(const struct script_store *store, const struct script_texts *sent,
                             struct byte_buffer *to)
{
    assert(sent->bytes <= SCRIPT_STORE_SENT_BYTES_MAX);
    size_t bytes = store->sent.bytes + sent->bytes;
    for (const struct script_text *old = TAILQ_FIRST(&store->sent.by_use);
         bytes > SCRIPT_STORE_SENT_BYTES_MAX; old = TAILQ_NEXT(old, by_use)) {
        script_change_remove_sent_text(to, old->sha1);
        bytes -= script_texts_bytes_of(old->size);
    }
    write_sent_texts(sent, to);
}
