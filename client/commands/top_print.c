/* top_print.c: see top_print.h. */
#include "top_print.h"

#include "progress.h"
#include "text.h"

#include <stdio.h>
#include <string.h>

enum { LISTS_COUNT = 4, ROWS_MAX = 10, GATEWAYS_ON_SCREEN_MAX = 3 };

static const struct {
    const char *field, *title;
} LISTS[LISTS_COUNT] = {
    {"commands", "COMMAND"}, {"scripts", "SCRIPT"}, {"keys", "KEY"}, {"clients", "CLIENT"}};

struct page {
    struct byte_buffer *text;
    const struct top_layout *layout;
    struct byte_buffer line; /* that is being written */
    unsigned lines_count;
};

static const cJSON *field(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

static double number(const cJSON *object, const char *name)
{
    return cJSON_IsNumber(field(object, name)) ? field(object, name)->valuedouble : 0;
}

static const char *words(const cJSON *object, const char *name)
{
    return cJSON_IsString(field(object, name)) ? field(object, name)->valuestring : "";
}

/* On a terminal, a line that is too long wraps or is cut. The last line of the screen stays empty. */
static void end_line(struct page *page, bool wraps)
{
    const struct top_layout *layout = page->layout;

    do {
        const uint8_t *bytes = byte_buffer_front(&page->line);
        const size_t size = byte_buffer_size(&page->line);
        const size_t fits = layout->columns > 1 && size >= layout->columns ? layout->columns - 1 : size;
        const uint8_t *blank = wraps && fits < size ? memrchr(bytes, ' ', fits) : NULL;
        const size_t shown = blank == NULL ? fits : (size_t)(blank - bytes) + 1;

        if (++page->lines_count < layout->lines || layout->lines == 0) {
            for (size_t i = 0; i < shown; i++) {
                text_append_format(page->text, "%c", bytes[i] >= ' ' && bytes[i] <= '~' ? bytes[i] : '?');
            }
            text_append(page->text, "\n");
        }
        byte_buffer_consume(&page->line, wraps ? shown : size);
    } while (byte_buffer_size(&page->line) > 0);
}

static void print_causes(struct page *page, const cJSON *top)
{
    text_append(&page->line, words(top, "summary"));
    end_line(page, true);
    for (const cJSON *cause = cJSON_GetArrayItem(field(top, "causes"), 1); cause != NULL;
         cause = cause->next) {
        text_append(&page->line, words(cause, "text"));
        end_line(page, true);
    }
}

static bool has_stage(const cJSON *nodes, const cJSON *stage)
{
    for (const cJSON *node = nodes; node != NULL; node = node->next) {
        if (cJSON_IsNumber(field(field(node, "stages_us"), stage->string))) {
            return true;
        }
    }
    return false;
}

/* A column for each stage that occurs. `node` NULL: their titles. */
static void print_stages(struct page *page, const cJSON *nodes, const cJSON *node)
{
    for (const cJSON *stage = cJSON_GetArrayItem(field(nodes, "stages_us"), 0); stage != NULL;
         stage = stage->next) {
        if (!has_stage(nodes, stage)) {
            continue;
        }
        const cJSON *us = field(field(node, "stages_us"), stage->string);
        const int width = strlen(stage->string) < 6 ? 6 : (int)strlen(stage->string);
        if (cJSON_IsNumber(us)) {
            text_append_format(&page->line, " %*.*f", width, us->valuedouble < 1e5 ? 2 : 0,
                               us->valuedouble / 1000);
        } else {
            text_append_format(&page->line, " %*s", width, node == NULL ? stage->string : "-");
        }
    }
}

static void print_nodes(struct page *page, const cJSON *nodes)
{
    end_line(page, false);
    text_append(&page->line, "Mean times in ms, last 10 s; * leads");
    end_line(page, false);
    text_append(&page->line, "NODE");
    print_stages(page, nodes, NULL);
    end_line(page, false);
    for (const cJSON *node = nodes; node != NULL; node = node->next) {
        text_append_format(&page->line, "%3.0f%c", number(node, "id"),
                           cJSON_IsTrue(field(node, "is_leader")) ? '*' : ' ');
        if (cJSON_IsTrue(field(node, "reports"))) {
            print_stages(page, nodes, node);
        } else {
            text_append(&page->line, " is not counted: it is away, has just started, or its kvd is too old");
        }
        end_line(page, false);
    }
}

static void print_figure(struct page *page, int width, int decimals, const cJSON *figure, double unit)
{
    if (cJSON_IsNumber(figure)) {
        text_append_format(&page->line, " %*.*f", width, decimals, figure->valuedouble / unit);
    } else {
        text_append_format(&page->line, " %*s", width, "-");
    }
}

static void print_process(struct page *page, const cJSON *process)
{
    char size[PROGRESS_SIZE_BYTES_MAX];

    print_figure(page, 4, 0, field(process, "cpu_percent"), 1);
    print_figure(page, 5, 0, field(process, "cpu_wait_percent"), 1);
    text_append_format(&page->line, " %10s",
                       progress_format_size((uint64_t)number(process, "memory_bytes"), size));
    print_figure(page, 7, 0, field(process, "connections_per_second"), 1);
}

/* A narrow terminal gets the end of the name: those of pods differ only there. */
static void print_gateway_name(struct page *page, const char *name)
{
    const size_t used = byte_buffer_size(&page->line) + strlen("  ") + 1, size = strlen(name);
    const size_t room =
        page->layout->columns > used + strlen("...") ? page->layout->columns - used : SIZE_MAX;

    if (size > room) {
        text_append_format(&page->line, "  ...%s", name + size - (room - strlen("...")));
    } else {
        text_append_format(&page->line, "  %s%s", size + strlen("gateway ") <= room ? "gateway " : "", name);
    }
}

/* Nodes and gateways of 0.6.0 do not tell these figures. */
static void print_processes(struct page *page, const cJSON *top)
{
    static const char *const TIMES[] = {"read", "write", "queue", "network"};
    const cJSON *gateway = cJSON_GetArrayItem(field(top, "gateways"), 0);
    const int gateways_max = page->layout->lines == 0 ? ROWS_MAX : GATEWAYS_ON_SCREEN_MAX;
    bool has_title = false;

    for (const cJSON *node = cJSON_GetArrayItem(field(top, "nodes"), 0); node != NULL; node = node->next) {
        if (!cJSON_IsNumber(field(node, "cpu_percent"))) {
            continue;
        }
        if (!has_title) {
            has_title = true;
            text_append(&page->line, " CPU% WAIT%     MEMORY CONNS/s");
            text_append(&page->line, gateway == NULL ? "" : "    read   write   queue network");
            end_line(page, false);
        }
        print_process(page, node);
        text_append_format(&page->line, "%*s  node %.0f", gateway == NULL ? 0 : 32, "", number(node, "id"));
        end_line(page, false);
    }
    for (int i = 0; gateway != NULL && i < gateways_max; i++, gateway = gateway->next) {
        print_process(page, gateway);
        for (size_t k = 0; k < sizeof TIMES / sizeof *TIMES; k++) {
            const cJSON *times = field(gateway, "times_us");

            print_figure(page, 7, number(times, TIMES[k]) < 1e5 ? 2 : 0, field(times, TIMES[k]), 1000);
        }
        print_gateway_name(page, words(gateway, "name"));
        end_line(page, false);
    }
}

static const cJSON *find_rows(const struct page *page, const cJSON *top, unsigned list)
{
    char order[16];

    (void)snprintf(order, sizeof order, "by_%s", page->layout->order);
    return field(field(top, LISTS[list].field), order);
}

static bool fit(const struct page *page, const cJSON *top, unsigned rows_max)
{
    unsigned lines = page->lines_count;

    for (unsigned list = 0; list < LISTS_COUNT; list++) {
        const unsigned rows = (unsigned)cJSON_GetArraySize(find_rows(page, top, list));

        lines += rows == 0 ? 0 : 1 + (rows < rows_max ? rows : rows_max);
    }
    return page->layout->lines == 0 || lines < page->layout->lines;
}

static void print_list(struct page *page, const cJSON *top, unsigned list, unsigned rows_max)
{
    const double seconds = number(top, "span_ms") < 1 ? 1 : number(top, "span_ms") / 1000;
    char size[PROGRESS_SIZE_BYTES_MAX];
    const cJSON *row = cJSON_GetArrayItem(find_rows(page, top, list), 0);

    if (row != NULL) {
        text_append_format(&page->line, "%10s %7s %10s  %s", "CALLS/s", "TIME%", "BYTES/s",
                           LISTS[list].title);
        end_line(page, false);
    }
    for (unsigned i = 0; row != NULL && i < rows_max; i++, row = row->next) {
        text_append_format(&page->line, "%10.1f %7.2f %10s  %s", number(row, "calls") / seconds,
                           number(row, "time_us") / seconds / 1e4,
                           progress_format_size((uint64_t)(number(row, "bytes") / seconds), size),
                           words(row, "label"));
        end_line(page, false);
    }
}

void top_print(struct byte_buffer *text, const cJSON *top, const struct top_layout *layout)
{
    struct page page = {.text = text, .layout = layout};

    print_causes(&page, top);
    print_nodes(&page, cJSON_GetArrayItem(field(top, "nodes"), 0));
    print_processes(&page, top);
    end_line(&page, false);
    text_append_format(&page.line, "Top by %s, last %.0f s%s", layout->order, number(top, "span_ms") / 1000,
                       layout->lines == 0 ? "" : "; c, t, b: by calls, time, bytes; q ends");
    end_line(&page, false);
    unsigned rows_max = ROWS_MAX;
    while (rows_max > 1 && !fit(&page, top, rows_max)) {
        rows_max--;
    }
    for (unsigned list = 0; list < LISTS_COUNT; list++) {
        print_list(&page, top, list, rows_max);
    }
    byte_buffer_deinit(&page.line);
}
