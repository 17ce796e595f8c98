/* json_merge.c: see json_merge.h. An object is passed once, and its names are looked up in the sorted
 * patch. */
#include "json_merge.h"

#include "allocate.h"

#include <stdlib.h>

struct merger {
    struct json_edits *edits;
    struct json_document *document;
    struct json_patch *patch;
};

struct patch_member {
    const uint8_t *label;
    uint32_t size;
    bool is_found; /* in the target */
};

static int by_label(const void *left, const void *right)
{
    const struct patch_member *a = left, *b = right;
    return a->size != b->size ? (int)a->size - (int)b->size : memcmp(a->label, b->label, a->size);
}

static struct patch_member *find_label(struct json_document *document, const struct json_value *member,
                                       struct patch_member *sorted, uint32_t count)
{
    const struct argument label = json_label_of(document, member);
    return count == 0 || !json_work_add(document->work, 2 * JSON_STEP_WORK)
               ? NULL
               : bsearch(&(struct patch_member){label.bytes, (uint32_t)label.size, false}, sorted, count,
                         sizeof *sorted, by_label);
}

static struct json_span span_of(struct json_patch *patch, struct json_value *value)
{
    return (struct json_span){patch->at + value->from, json_end(&patch->text, value) - value->from};
}

static void write_without_nulls(const struct merger *merger, struct json_value *value);

/* Those that are not null, and were not found. */
static void write_members(const struct merger *merger, const struct json_value *object, bool needs_comma,
                          struct patch_member *sorted, uint32_t count)
{
    struct json_document *text = &merger->patch->text;
    struct json_value member;
    for (bool has = json_first(text, object, &member); has; has = json_advance(text, &member, 1)) {
        const struct patch_member *known = find_label(text, &member, sorted, count);
        if (json_type_of(text, &member) != JSON_NULL && (known == NULL || !known->is_found)) {
            (void)json_edits_write(merger->edits, argument_of_text(needs_comma ? "," : ""));
            (void)json_edits_write(merger->edits, json_label_of(text, &member));
            write_without_nulls(merger, &member);
            needs_comma = true;
        }
    }
}

static void write_without_nulls(const struct merger *merger, struct json_value *value)
{
    if (json_type_of(&merger->patch->text, value) == JSON_OBJECT) {
        (void)json_edits_write(merger->edits, argument_of_text("{"));
        write_members(merger, value, false, NULL, 0);
        (void)json_edits_write(merger->edits, argument_of_text("}"));
    } else {
        json_edits_repeat(merger->edits, span_of(merger->patch, value));
    }
}

static void merge_value(const struct merger *merger, struct json_value *target, struct json_value *change);

static void merge_members(const struct merger *merger, struct json_value *target,
                          const struct json_value *change, struct patch_member *sorted, uint32_t count)
{
    struct json_document *document = merger->document, *text = &merger->patch->text;
    struct json_value member;
    uint32_t missing = count;
    /* A single name is found without a visit to each member before it. */
    const bool seeks = count == 1 && document->work->has_newer_rules;
    bool keeps_any = seeks && json_has_members(document, target);
    for (bool has =
             seeks ? json_at_label(document, target, (struct argument){sorted->label, sorted->size}, &member)
                   : json_first(document, target, &member);
         has; has = missing > 0 && json_advance(document, &member, 1)) {
        struct patch_member *found = find_label(document, &member, sorted, count);
        if (found != NULL) {
            const uint32_t at = (uint32_t)(found->label - text->only.bytes);
            struct json_value inner = {at, at + found->size, 0, change->depth + 1};
            found->is_found = true;
            missing--;
            if (json_type_of(text, &inner) == JSON_NULL) {
                json_edits_remove(merger->edits, document, &member);
                continue;
            }
            merge_value(merger, &member, &inner);
        }
        keeps_any = true;
    }
    const size_t at = merger->edits->texts.end;
    if (missing > 0) {
        write_members(merger, change, keeps_any, sorted, count);
    }
    if (merger->edits->texts.end > at) {
        const uint32_t bracket = json_end(document, target) - 1;
        json_edits_add(merger->edits, bracket, bracket, json_edits_since(merger->edits, at));
    }
}

static void merge_objects(const struct merger *merger, struct json_value *target, struct json_value *change)
{
    struct json_document *text = &merger->patch->text;
    const size_t bytes = json_count(text, change) * sizeof(struct patch_member);
    if (!json_work_take(text->work, bytes)) {
        return;
    }
    struct patch_member *sorted = allocate(bytes);
    struct json_value member;
    uint32_t count = 0;
    for (bool has = json_first(text, change, &member); has; has = json_advance(text, &member, 1)) {
        const struct argument label = json_label_of(text, &member);
        sorted[count++] = (struct patch_member){label.bytes, (uint32_t)label.size, false};
    }
    if (json_work_sort(text->work, sorted, count, sizeof *sorted, by_label)) {
        merge_members(merger, target, change, sorted, count);
    }
    free(sorted);
    json_work_give_back(text->work, bytes);
}

static void merge_value(const struct merger *merger, struct json_value *target, struct json_value *change)
{
    struct json_span text = json_edits_since(merger->edits, merger->edits->texts.end);
    if (json_type_of(&merger->patch->text, change) != JSON_OBJECT) {
        text = span_of(merger->patch, change);
    } else if (json_type_of(merger->document, target) != JSON_OBJECT) {
        write_without_nulls(merger, change);
        text = json_edits_since(merger->edits, text.at);
    } else {
        merge_objects(merger, target, change);
        return;
    }
    json_edits_add(merger->edits, target->from, json_end(merger->document, target), text);
}

void json_merge(struct json_edits *edits, struct json_document *document, struct json_value *target,
                struct json_patch *patch)
{
    merge_value(&(struct merger){edits, document, patch}, target, &(struct json_value){0});
}
