/* serializability.c: see serializability.h. */
#include "serializability.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NONE = 0, CIRCLE_SHOWN_MAX = 8 };

/* Places in arrays are counted from 1 where 0 is none. */
struct access {
    uint32_t next; /* of the same operation */
    uint32_t key;
    bool is_write;
    size_t seen;  /* a read: so many numbers */
    size_t told;  /* a write: its own place, as its client was told; or 0 */
    size_t place; /* a write: where the key lists it; or 0 */
};

struct operation {
    uint64_t connection, called_us, answered_us, forgot_us;
    enum serial_outcome outcome;
    bool has_ended, has_watched;
    uint32_t watcher, accesses;
};

struct list {
    uint32_t *numbers;
    size_t count, capacity;
};

struct serial_history {
    struct list *keys;
    uint32_t keys_count;
    struct operation *operations; /* the first is none */
    size_t operations_count, operations_capacity;
    struct access *accesses; /* the first is none */
    size_t accesses_count, accesses_capacity;
    char problem[SERIAL_REASON_BYTES]; /* the first one; "": none */
};

static void *grow(void *array, size_t count, size_t *capacity, size_t bytes)
{
    if (count < *capacity) {
        return array;
    }
    *capacity = *capacity == 0 ? 64 : *capacity * 2;
    array = realloc(array, *capacity * bytes);
    if (array == NULL) {
        abort();
    }
    return array;
}

static void *allocate(size_t count, size_t bytes)
{
    void *memory = calloc(count + 1, bytes);
    if (memory == NULL) {
        abort();
    }
    return memory;
}

static void __attribute__((format(printf, 2, 3)))
note_problem(struct serial_history *history, const char *format, ...)
{
    if (history->problem[0] == '\0') {
        va_list arguments;
        va_start(arguments, format);
        (void)vsnprintf(history->problem, sizeof history->problem, format, arguments);
        va_end(arguments);
    }
}

/* ---- what happened ------------------------------------------------------------------------------- */

static struct access *add_access(struct serial_history *history, uint32_t operation, struct access access)
{
    history->accesses = grow(history->accesses, history->accesses_count, &history->accesses_capacity,
                             sizeof *history->accesses);
    access.next = history->operations[operation].accesses;
    history->accesses[history->accesses_count] = access;
    history->operations[operation].accesses = (uint32_t)history->accesses_count;
    return &history->accesses[history->accesses_count++];
}

static void add_operation(struct serial_history *history, struct operation operation)
{
    history->operations = grow(history->operations, history->operations_count, &history->operations_capacity,
                               sizeof *history->operations);
    history->operations[history->operations_count++] = operation;
}

struct serial_history *serial_history_create(uint32_t keys_count)
{
    struct serial_history *history = allocate(1, sizeof *history);
    history->keys = allocate(keys_count, sizeof *history->keys);
    history->keys_count = keys_count;
    add_operation(history, (struct operation){0});
    (void)add_access(history, NONE, (struct access){0});
    return history;
}

void serial_history_destroy(struct serial_history *history)
{
    for (uint32_t key = 0; key < history->keys_count; key++) {
        free(history->keys[key].numbers);
    }
    free(history->keys);
    free(history->operations);
    free(history->accesses);
    free(history);
}

uint32_t serial_history_begin(struct serial_history *history, uint64_t connection, uint64_t now_us)
{
    add_operation(history, (struct operation){.connection = connection, .called_us = now_us});
    return (uint32_t)history->operations_count - 1;
}

static struct access *find(const struct serial_history *history, uint32_t operation, uint32_t key,
                           bool is_write)
{
    uint32_t at = history->operations[operation].accesses;
    while (at != NONE && (history->accesses[at].key != key || history->accesses[at].is_write != is_write)) {
        at = history->accesses[at].next;
    }
    return at == NONE ? NULL : &history->accesses[at];
}

void serial_history_writes(struct serial_history *history, uint32_t operation, uint32_t key)
{
    assert(find(history, operation, key, true) == NULL);
    (void)add_access(history, operation, (struct access){.key = key, .is_write = true});
}

void serial_history_saw(struct serial_history *history, uint32_t operation, uint32_t key,
                        const uint32_t *numbers, size_t count)
{
    struct list *list = &history->keys[key];
    const size_t both = count < list->count ? count : list->count;
    if (both > 0 && memcmp(list->numbers, numbers, both * sizeof *numbers) != 0) {
        note_problem(history, "operation %" PRIu32 " saw another order in key %" PRIu32 " than others",
                     operation, key);
        return;
    }
    for (size_t i = list->count; i < count; i++) {
        list->numbers = grow(list->numbers, list->count, &list->capacity, sizeof *list->numbers);
        list->numbers[list->count++] = numbers[i];
    }
    (void)add_access(history, operation, (struct access){.key = key, .seen = count});
}

void serial_history_was_told(struct serial_history *history, uint32_t operation, uint32_t key, size_t count)
{
    find(history, operation, key, true)->told = count;
}

void serial_history_depends(struct serial_history *history, uint32_t operation, uint32_t watcher)
{
    history->operations[operation].watcher = watcher;
}

void serial_history_has_watched(struct serial_history *history, uint32_t watcher)
{
    history->operations[watcher].has_watched = true;
}

void serial_history_forgot_absent(struct serial_history *history, uint32_t operation, uint64_t at_us)
{
    history->operations[operation].forgot_us = at_us;
}

void serial_history_end(struct serial_history *history, uint32_t operation, enum serial_outcome outcome,
                        uint64_t now_us)
{
    struct operation *ended = &history->operations[operation];
    if (ended->has_ended) {
        note_problem(history, "operation %" PRIu32 " was answered twice", operation);
    }
    ended->has_ended = true;
    ended->outcome = outcome;
    ended->answered_us = now_us;
}

const uint32_t *serial_history_list(const struct serial_history *history, uint32_t key, size_t *count)
{
    *count = history->keys[key].count;
    return history->keys[key].numbers;
}

size_t serial_history_seen(const struct serial_history *history, uint32_t operation, uint32_t key)
{
    const struct access *access = find(history, operation, key, false);
    return access == NULL ? 0 : access->seen;
}

/* ---- what is there ------------------------------------------------------------------------------- */

/* Finds the place of each write. */
static void place_writes(struct serial_history *history)
{
    for (uint32_t key = 0; key < history->keys_count; key++) {
        const struct list *list = &history->keys[key];
        for (size_t i = 0; i < list->count; i++) {
            const uint32_t operation = list->numbers[i];
            struct access *write =
                operation < history->operations_count ? find(history, operation, key, true) : NULL;
            if (write == NULL) {
                note_problem(history, "key %" PRIu32 " has %" PRIu32 ", which nobody wrote there", key,
                             operation);
            } else if (write->place != 0) {
                note_problem(history, "operation %" PRIu32 " is in key %" PRIu32 " twice", operation, key);
            } else {
                write->place = i + 1;
            }
        }
    }
}

/* Returns whether it has written anything. */
static bool check_effects(struct serial_history *history, uint32_t number)
{
    const struct operation *operation = &history->operations[number];
    uint32_t asked = 0, done = 0;
    for (uint32_t at = operation->accesses; at != NONE; at = history->accesses[at].next) {
        const struct access *access = &history->accesses[at];
        asked += access->is_write ? 1 : 0;
        done += access->place != 0 ? 1 : 0;
        if (access->told != 0 && access->place != 0 && access->told != access->place) {
            note_problem(history,
                         "operation %" PRIu32 " was told that it is number %zu in key %" PRIu32
                         ", and is number %zu",
                         number, access->told, access->key, access->place);
        }
    }
    if (done > 0 && done < asked) {
        note_problem(history, "operation %" PRIu32 " wrote %" PRIu32 " keys of %" PRIu32, number, done,
                     asked);
    } else if (done < asked && operation->outcome == SERIAL_DONE) {
        note_problem(history, "operation %" PRIu32 " was acknowledged, and is lost", number);
    } else if (done > 0 && operation->outcome != SERIAL_DONE && operation->outcome != SERIAL_UNKNOWN) {
        note_problem(history, "operation %" PRIu32 " was refused, and has happened", number);
    }
    return done > 0;
}

/* Between the call of the watcher and the end of what was called off for it. */
static bool may_have_changed(const struct serial_history *history, const struct operation *called_off)
{
    const struct operation *watcher = &history->operations[called_off->watcher];
    for (uint32_t at = watcher->accesses; at != NONE; at = history->accesses[at].next) {
        const struct access *access = &history->accesses[at];
        const struct list *list = &history->keys[access->key];
        if (access->seen == 0 && called_off->forgot_us > watcher->called_us) {
            return true;
        }
        for (size_t i = 0; i < list->count; i++) {
            const struct operation *writer = &history->operations[list->numbers[i]];
            const bool is_late =
                writer->outcome == SERIAL_UNKNOWN || writer->answered_us >= watcher->called_us;
            if (i < access->seen ? is_late : writer->called_us <= called_off->answered_us) {
                return true;
            }
        }
    }
    return false;
}

static void check_watched(struct serial_history *history, uint32_t number)
{
    const struct operation *operation = &history->operations[number];
    const uint32_t watcher = operation->watcher;
    if (operation->outcome == SERIAL_CALLED_OFF &&
        (watcher == NONE ||
         (history->operations[watcher].has_watched && !may_have_changed(history, operation)))) {
        note_problem(history,
                     "operation %" PRIu32 " was called off, though nothing that it watched has changed",
                     number);
    }
}

/* ---- the order ----------------------------------------------------------------------------------- */

struct edge {
    uint32_t to, next;
};

/* Its nodes are the operations, and behind them the moments at which they were called and answered. */
struct graph {
    struct edge *edges; /* the first is none */
    size_t edges_count, edges_capacity;
    uint32_t *first;   /* edge of each node */
    uint32_t *waiting; /* for so many nodes before it */
    uint32_t nodes_count;
};

static void add_edge(struct graph *graph, uint32_t from, uint32_t to)
{
    if (from == NONE || to == NONE || from == to) {
        return;
    }
    graph->edges = grow(graph->edges, graph->edges_count, &graph->edges_capacity, sizeof *graph->edges);
    graph->edges[graph->edges_count] = (struct edge){to, graph->first[from]};
    graph->first[from] = (uint32_t)graph->edges_count++;
    graph->waiting[to]++;
}

/* What `reader` saw puts `number` behind those that it saw, and before the next one. */
static void add_reads(const struct serial_history *history, struct graph *graph, uint32_t number,
                      uint32_t reader)
{
    for (uint32_t at = history->operations[reader].accesses; at != NONE; at = history->accesses[at].next) {
        const struct access *access = &history->accesses[at];
        const struct list *list = &history->keys[access->key];
        if (!access->is_write) {
            add_edge(graph, access->seen == 0 ? NONE : list->numbers[access->seen - 1], number);
            add_edge(graph, number, access->seen == list->count ? NONE : list->numbers[access->seen]);
        }
    }
}

struct moment {
    uint64_t time_us;
    bool is_answer;
    uint32_t operation;
};

static int compare_moments(const void *left, const void *right)
{
    const struct moment *a = left, *b = right;
    const int order = (a->time_us > b->time_us) - (a->time_us < b->time_us);
    return order != 0 ? order : (int)a->is_answer - (int)b->is_answer;
}

static void add_times(const struct serial_history *history, struct graph *graph, const bool *counts)
{
    const uint32_t first = (uint32_t)history->operations_count;
    struct moment *moments = allocate(first * (size_t)2, sizeof *moments);
    uint32_t count = 0;
    for (uint32_t i = 1; i < first; i++) {
        const struct operation *operation = &history->operations[i];
        if (counts[i]) {
            moments[count++] = (struct moment){operation->called_us, false, i};
        }
        if (counts[i] && operation->outcome != SERIAL_UNKNOWN) {
            moments[count++] = (struct moment){operation->answered_us, true, i};
        }
    }
    qsort(moments, count, sizeof *moments, compare_moments);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t operation = moments[i].operation;
        add_edge(graph, i == 0 ? NONE : first + i - 1, first + i);
        add_edge(graph, moments[i].is_answer ? operation : first + i,
                 moments[i].is_answer ? first + i : operation);
    }
    free(moments);
}

static void add_connections(const struct serial_history *history, struct graph *graph, const bool *counts)
{
    uint64_t last = 0;
    for (uint32_t i = 1; i < history->operations_count; i++) {
        const uint64_t connection = history->operations[i].connection;
        last = connection > last ? connection : last;
    }
    uint32_t *before = allocate((size_t)last + 1, sizeof *before);
    for (uint32_t i = 1; i < history->operations_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (counts[i]) {
            add_edge(graph, before[operation->connection], i);
            before[operation->connection] =
                operation->outcome == SERIAL_UNKNOWN ? before[operation->connection] : i;
        }
    }
    free(before);
}

/* Some nodes wait for each other: from any of them the way back leads into a circle. */
static void describe_circle(struct serial_history *history, const struct graph *graph)
{
    uint32_t *before = allocate(graph->nodes_count, sizeof *before);
    bool *was_here = allocate(graph->nodes_count, sizeof *was_here);
    uint32_t at = NONE;
    for (uint32_t node = 1; node < graph->nodes_count; node++) {
        for (uint32_t e = graph->waiting[node] == 0 ? NONE : graph->first[node]; e != NONE;
             e = graph->edges[e].next) {
            before[graph->edges[e].to] = node;
            at = graph->waiting[graph->edges[e].to] == 0 ? at : graph->edges[e].to;
        }
    }
    while (!was_here[at]) {
        was_here[at] = true;
        at = before[at];
    }
    char text[SERIAL_REASON_BYTES / 2] = "";
    size_t size = 0;
    uint32_t shown = 0;
    const uint32_t begin = at;
    do {
        if (at < history->operations_count && shown++ < CIRCLE_SHOWN_MAX) {
            size += (size_t)snprintf(text + size, sizeof text - size, " %" PRIu32, at);
        }
        at = before[at];
    } while (at != begin);
    note_problem(history,
                 "no order explains these operations, each of which must be behind the next one:%s%s", text,
                 shown > CIRCLE_SHOWN_MAX ? "..." : "");
    free(before);
    free(was_here);
}

/* Takes away what waits for nothing, until nothing is left (Kahn 1962). */
static void check_order(struct serial_history *history, struct graph *graph)
{
    uint32_t *ready = allocate(graph->nodes_count, sizeof *ready);
    uint32_t count = 0, taken = 0;
    for (uint32_t node = 1; node < graph->nodes_count; node++) {
        if (graph->waiting[node] == 0) {
            ready[count++] = node;
        }
    }
    while (taken < count) {
        for (uint32_t e = graph->first[ready[taken++]]; e != NONE; e = graph->edges[e].next) {
            if (--graph->waiting[graph->edges[e].to] == 0) {
                ready[count++] = graph->edges[e].to;
            }
        }
    }
    if (count + 1 < graph->nodes_count) {
        describe_circle(history, graph);
    }
    free(ready);
}

static void add_all(const struct serial_history *history, struct graph *graph, const bool *counts)
{
    for (uint32_t key = 0; key < history->keys_count; key++) {
        const struct list *list = &history->keys[key];
        for (size_t i = 1; i < list->count; i++) {
            add_edge(graph, list->numbers[i - 1], list->numbers[i]);
        }
    }
    for (uint32_t i = 1; i < history->operations_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (counts[i]) {
            add_reads(history, graph, i, i);
        }
        if (counts[i] && operation->outcome != SERIAL_NOTHING &&
            history->operations[operation->watcher].has_watched) {
            add_reads(history, graph, i, operation->watcher);
        }
    }
    add_times(history, graph, counts);
    add_connections(history, graph, counts);
}

const char *serial_history_check(struct serial_history *history, char reason[SERIAL_REASON_BYTES])
{
    const size_t operations_count = history->operations_count;
    bool *counts = allocate(operations_count, sizeof *counts);
    place_writes(history);
    for (uint32_t i = 1; i < operations_count; i++) {
        counts[i] = check_effects(history, i) || history->operations[i].outcome == SERIAL_DONE ||
                    history->operations[i].outcome == SERIAL_NOTHING;
        check_watched(history, i);
    }
    if (history->problem[0] == '\0') {
        const size_t nodes_max = operations_count * 3;
        struct graph graph = {
            .edges_count = 1,
            .first = allocate(nodes_max, sizeof *graph.first),
            .waiting = allocate(nodes_max, sizeof *graph.waiting),
            .nodes_count = (uint32_t)nodes_max,
        };
        add_all(history, &graph, counts);
        check_order(history, &graph);
        free(graph.edges);
        free(graph.first);
        free(graph.waiting);
    }
    free(counts);
    (void)snprintf(reason, SERIAL_REASON_BYTES, "%s", history->problem);
    return reason[0] == '\0' ? NULL : reason;
}
