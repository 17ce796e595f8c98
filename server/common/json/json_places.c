/* json_places.c: see json_places.h. Most places become one edit each. Where they lie inside each other, the
 * outermost value is built in memory, place by place. */
#include "json_places.h"

#include "allocate.h"
#include "json_find.h"
#include "json_merge.h"

#include <stdlib.h>

struct json_place {
    struct json_value value; /* that is replaced; with a label, the object that gets a member */
    struct json_span text;   /* later values stand later in `texts` */
    uint32_t label_size;     /* the label stands behind the text */
};

/* ---- finding places ---- */

/* Leaves the object that is to get the member as the match, if it is there. Returns the size of the label. */
static uint32_t find_parent(struct json_places *places, struct json_path *path, struct json_matches *matches)
{
    uint32_t *link = &path->nodes[0].child;
    while (path->nodes[*link].next != 0) {
        link = &path->nodes[*link].next;
    }
    const struct json_node *last = &path->nodes[*link];
    if (last->kind == JSON_INDEX) {
        (void)json_work_fail(places->edits->work, "ERR array index out of range");
        return 0;
    }
    *link = 0;
    json_find(places->document, path, false, matches);
    matches->count = matches->count > 0 && json_type_of(places->document, matches->values) == JSON_OBJECT;
    return json_edits_write(places->edits, json_path_text(path, last)).size;
}

/* Returns the size of the label, if a member is added. */
static uint32_t find_places(struct json_places *places, struct json_path *path, enum json_condition condition,
                            struct json_matches *matches)
{
    struct json_work *work = places->edits->work;
    const bool is_new = places->document->count == 0;
    if (is_new && condition == JSON_IF_PRESENT) {
        return 0;
    }
    if (is_new && path->nodes[0].child != 0) {
        (void)json_work_fail(work, "ERR new objects must be created at the root");
    }
    json_find(places->document, path, true, matches);
    if (work->error != NULL || is_new || condition == JSON_IF_PRESENT ||
        (matches->count > 0 && condition == JSON_ALWAYS)) {
        return 0;
    }
    if (json_path_repeats(path) > 0) {
        (void)json_work_fail(work,
                             "ERR wrong static path: to add a value, each step must be one name or index");
    } else if (matches->count == 0) {
        return find_parent(places, path, matches);
    }
    matches->count = 0;
    return 0;
}

void json_places_add(struct json_places *places, struct argument path, struct argument value,
                     enum json_condition condition)
{
    struct json_work *work = places->edits->work;
    struct json_matches matches = {0};
    struct json_path parsed;
    uint32_t depth = 0;
    struct json_place place = {.text = json_edits_parse(places->edits, value, &depth)};
    if (json_path_parse(&parsed, work, path)) {
        place.label_size = find_places(places, &parsed, condition, &matches);
    }
    for (uint32_t i = 0; i < matches.count && json_work_take(work, sizeof place); i++) {
        place.value = matches.values[i];
        if (place.value.depth + (place.label_size > 0) + depth > JSON_DEPTH_MAX) {
            (void)json_work_fail(work, JSON_ERROR_TOO_DEEP);
        }
        if (place.value.depth > 0 || place.label_size > 0) { /* the root is replaced unread */
            (void)json_end(places->document, &place.value);
        }
        places->list = allocate_reserve(places->list, &places->capacity, places->count + 1, sizeof place);
        places->list[places->count++] = place;
    }
    free(matches.values);
    json_path_deinit(&parsed);
}

/* ---- single places ---- */

static uint32_t start_of(const struct json_place *place)
{
    return place->label_size > 0 ? place->value.to - 1 : place->value.from;
}

static uint32_t end_of(const struct json_place *place)
{
    return place->value.to == 0 ? UINT32_MAX : place->value.to;
}

static struct json_span label_of(const struct json_place *place)
{
    return (struct json_span){place->text.at + place->text.size, place->label_size};
}

/* Several new members are parsed as an object, which joins equal names. */
static void add_members(struct json_edits *edits, struct json_document *document, struct json_value *object,
                        const struct json_place *places, uint32_t count)
{
    const size_t at = edits->texts.end;
    for (uint32_t i = 0; i < count; i++) {
        (void)json_edits_write(edits, argument_of_text(i == 0 ? "{" : ","));
        json_edits_repeat(edits, label_of(&places[i]));
        json_edits_repeat(edits, places[i].text);
    }
    (void)json_edits_write(edits, argument_of_text("}"));
    struct json_span text = json_edits_since(edits, at);
    if (count > 1) {
        uint8_t *copy = allocate_copy(json_edits_text(edits, text).bytes, text.size);
        edits->texts.end = at;
        text = json_edits_parse(edits, (struct argument){copy, text.size}, NULL);
        free(copy);
    }
    const uint32_t bracket = json_end(document, object) - 1, skipped = bracket == object->from + 1;
    if (edits->work->error == NULL) {
        edits->texts.bytes[at] = ',';
        json_edits_add(edits, bracket, bracket,
                       (struct json_span){text.at + skipped, text.size - skipped - 1});
    }
}

/* ---- places inside each other ---- */

struct nest {
    struct json_places *places;
    struct json_patch *patch; /* NULL: values replace */
    struct json_value outer;
    struct byte_buffer text; /* what the outer value has become so far */
};

/* Goes the same way in `now` as leads from the outer value to `target` in the document. */
static bool follow(const struct nest *nest, uint32_t target, struct json_document *now,
                   struct json_value *found)
{
    struct json_document *document = nest->places->document;
    *found = (struct json_value){0};
    for (struct json_value old = nest->outer, member; old.from != target; old = member) {
        const struct json_value parent = *found;
        uint32_t index = 0;
        bool has = json_first(document, &old, &member);
        for (; has && json_end(document, &member) <= target; index++) {
            has = json_advance(document, &member, 1);
        }
        if (!has || !(member.label_from < member.from
                          ? json_at_label(now, &parent, json_label_of(document, &member), found)
                          : json_at_index(now, &parent, index, found))) {
            return false;
        }
    }
    return true;
}

/* Applies the edits from `first` on to the nest's text, and forgets them. */
static void change_text(struct nest *nest, struct json_document *now, uint32_t first)
{
    struct json_edits *edits = nest->places->edits;
    struct byte_buffer changed = {0};
    uint32_t at = 0;
    for (const struct json_edit *edit = edits->list + first; edit < edits->list + edits->count;
         at = edit++->to) {
        json_copy(now, at, edit->from, &changed);
        byte_buffer_append(&changed, json_edits_text(edits, edit->text).bytes, edit->text.size);
    }
    json_copy(now, at, (uint32_t)nest->text.end, &changed);
    json_work_give_back(edits->work, 2 * nest->text.end);
    if (json_work_take(edits->work, 2 * changed.end) && changed.end > JSON_BYTES_MAX) {
        (void)json_work_fail(edits->work, JSON_ERROR_TOO_LARGE);
    }
    byte_buffer_deinit(&nest->text);
    nest->text = changed;
    edits->count = first;
}

static void put_inside(struct nest *nest, const struct json_place *place)
{
    struct json_edits *edits = nest->places->edits;
    const uint32_t first = edits->count;
    const size_t texts_size = edits->texts.end;
    struct json_document now;
    struct json_value found, member;
    json_document_open_text(&now, edits->work, argument_of_buffer(&nest->text));
    if (follow(nest, place->value.from, &now, &found)) {
        member = found;
        if (nest->patch != NULL) {
            json_merge(edits, &now, &found, nest->patch);
        } else if (place->label_size == 0 ||
                   json_at_label(&now, &found, json_edits_text(edits, label_of(place)), &member)) {
            json_edits_add(edits, member.from, json_end(&now, &member), place->text);
        } else if (json_type_of(&now, &found) == JSON_OBJECT) {
            add_members(edits, &now, &found, place, 1);
        }
    }
    if (edits->count > first) {
        change_text(nest, &now, first);
    }
    json_work_give_back(edits->work, edits->texts.end - texts_size);
    edits->texts.end = texts_size;
}

static int by_value(const void *left, const void *right)
{
    const struct json_place *a = left, *b = right;
    return a->text.at != b->text.at ? (int)a->text.at - (int)b->text.at : (int)start_of(a) - (int)start_of(b);
}

/* The first place is the outer one, and has the earliest value. */
static struct json_span build_nest(struct json_places *places, struct json_patch *patch,
                                   struct json_place *list, uint32_t count)
{
    struct json_work *work = places->edits->work;
    struct nest nest = {.places = places, .patch = patch, .outer = list[0].value};
    /* What is replaced as a whole need not be read. */
    const uint32_t size = patch == NULL ? 1 : json_end(places->document, &nest.outer) - nest.outer.from;
    if (json_work_sort(work, list, count, sizeof *list, by_value) &&
        json_work_take(work, 2 * (uint64_t)size)) {
        json_copy(places->document, nest.outer.from, nest.outer.from + size, &nest.text);
    }
    for (uint32_t i = 0, last = 0; i < count && work->error == NULL; i++) {
        if (i == 0 || patch != NULL || list[i].text.at != list[last].text.at ||
            start_of(&list[i]) >= end_of(&list[last])) {
            put_inside(&nest, &list[last = i]);
        }
    }
    const struct json_span text = json_edits_write(places->edits, argument_of_buffer(&nest.text));
    json_work_give_back(work, 2 * nest.text.end);
    byte_buffer_deinit(&nest.text);
    return text;
}

/* All these places are at the first one, or inside it. */
static void put_group(struct json_places *places, struct json_patch *patch, struct json_place *list,
                      uint32_t count)
{
    uint32_t kept = 1;
    for (uint32_t i = 1; i < count; i++) {
        if (start_of(&list[i]) == start_of(list)) {
            list[0] = list[i];
        } else if (patch != NULL ? start_of(&list[i]) != start_of(&list[kept - 1])
                                 : list[i].text.at > list[0].text.at) {
            list[kept++] = list[i];
        }
    }
    if (kept == 1 && patch != NULL) {
        json_merge(places->edits, places->document, &list->value, patch);
    } else {
        const struct json_span text = kept == 1 ? list->text : build_nest(places, patch, list, kept);
        json_edits_add(places->edits, start_of(list), end_of(list), text);
    }
}

static int by_offset(const void *left, const void *right)
{
    return start_of(left) != start_of(right) ? (int)start_of(left) - (int)start_of(right)
                                             : by_value(left, right);
}

void json_places_finish(struct json_places *places, bool merges)
{
    struct json_edits *edits = places->edits;
    struct json_place *list = places->list;
    struct json_patch patch;
    uint8_t *copy = NULL;
    if (merges && places->count > 0 && places->document->count > 0 &&
        edits->texts.bytes[list->text.at] == '{' && json_work_take(edits->work, list->text.size)) {
        copy = allocate_copy(json_edits_text(edits, list->text).bytes, list->text.size);
        json_document_open_text(&patch.text, edits->work, (struct argument){copy, list->text.size});
        patch.at = list->text.at;
    }
    (void)json_work_sort(edits->work, list, places->count, sizeof *list, by_offset);
    for (uint32_t first = 0, end; first < places->count && edits->work->error == NULL; first = end) {
        for (end = first + 1; end < places->count && start_of(&list[end]) < end_of(&list[first]); end++) {
        }
        if (list[first].label_size > 0) {
            add_members(edits, places->document, &list[first].value, &list[first], end - first);
        } else {
            put_group(places, copy != NULL ? &patch : NULL, &list[first], end - first);
        }
        if (copy != NULL && edits->texts.end > JSON_BYTES_MAX + (size_t)list->text.size + list->label_size) {
            (void)json_work_fail(edits->work, JSON_ERROR_TOO_LARGE); /* each match adds a text of its own */
        }
    }
    free(copy);
    free(list);
}
