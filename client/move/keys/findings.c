/* findings.c: see findings.h. */
#include "findings.h"

#include "allocate.h"
#include "key_tokens.h"

#include <stdarg.h>
#include <stdlib.h>

enum { EXAMPLES_MAX = 10, EXAMPLE_BYTES = 640 };

struct finding {
    enum severity severity;
    const char *what, *advice;
    uint64_t count;
    char examples[EXAMPLES_MAX][EXAMPLE_BYTES];
};

void findings_add(struct findings *findings, enum severity severity, const char *what, const char *advice,
                  const char *example_format, ...)
{
    char example[EXAMPLE_BYTES];
    va_list values;
    va_start(values, example_format);
    (void)vsnprintf(example, sizeof example, example_format, values);
    va_end(values);
    uint32_t at = 0;
    while (at < findings->count && strcmp(findings->items[at].what, what) != 0) {
        at++;
    }
    if (at == findings->count) {
        findings->items = allocate_reserve(findings->items, &findings->capacity, ++findings->count,
                                           sizeof *findings->items);
        findings->items[at] = (struct finding){.severity = severity, .what = what, .advice = advice};
    }
    struct finding *finding = &findings->items[at];
    for (size_t i = 0; i < EXAMPLES_MAX && i < finding->count; i++) {
        if (strcmp(finding->examples[i], example) == 0) {
            return;
        }
    }
    if (finding->count++ < EXAMPLES_MAX) {
        memcpy(finding->examples[finding->count - 1], example, sizeof example);
    }
}

static void on_begin(void *context, const struct moved_key *key)
{
    struct findings *findings = context;
    findings->key = key;
    findings->misfit = key_misfit(key);
}

static void on_element(void *context, const struct rdb_element *element)
{
    struct findings *findings = context;
    findings->misfit = findings->misfit != NULL
                           ? findings->misfit
                           : element_misfit(findings->move, element, findings->misfit_room);
    findings->types |= 1u << element->type;
    findings->bytes += element->item.a.size + element->item.b.size;
    if (element->type == MAP_VALUE_STREAM && element->part == RDB_STREAM_ENTRY) {
        findings->bytes += element->stream->entry.fields.size;
    } else if (element->type == MAP_VALUE_STREAM && element->part == RDB_STREAM_END) {
        const struct token_loss *loss = key_tokens_loss(&element->tokens);
        if (loss != NULL) {
            findings_add(findings, DIFFERS, loss->what, loss->advice, "%s", QUOTED(findings->key->name));
        }
    }
}

static void on_end(void *context)
{
    struct findings *findings = context;
    findings->keys_count++;
    findings->bytes += findings->key->name.size;
    if (findings->misfit != NULL) {
        findings_add(findings, WILL_FAIL, "keys that kvd cannot hold",
                     "Change or delete them, or leave them out with --skip PATTERN.", "%s in database %lu %s",
                     QUOTED(findings->key->name), findings->key->database, findings->misfit);
    }
}

struct key_sink findings_sink(struct findings *findings)
{
    return (struct key_sink){on_begin, on_element, on_end, findings, NULL};
}

uint64_t findings_print(struct findings *findings)
{
    static const char *const TITLES[] = {"Will fail", "Differs", "Not checked"};
    static const char *const PHASES[] = {"will-fail", "differs", "not-checked"};
    uint64_t failures = 0;
    for (unsigned severity = WILL_FAIL; severity <= NOT_CHECKED; severity++) {
        for (uint32_t at = 0; at < findings->count; at++) {
            const struct finding *finding = &findings->items[at];
            if (finding->severity != severity) {
                continue;
            }
            move_say(findings->move, PHASES[severity], "%s: %s (%lu)", TITLES[severity], finding->what,
                     finding->count);
            for (size_t i = 0; i < EXAMPLES_MAX && i < finding->count; i++) {
                move_say(findings->move, "example", "    %s", finding->examples[i]);
            }
            move_say(findings->move, "advice", "  %s", finding->advice);
            failures += severity == WILL_FAIL ? finding->count : 0;
        }
    }
    free(findings->items);
    findings->items = NULL;
    findings->count = findings->capacity = 0;
    return failures;
}
