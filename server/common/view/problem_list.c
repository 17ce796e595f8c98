/* problem_list.c: see problem_list.h. */
#include "problem_list.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static struct judgement_problem *make_room(struct judgement *judgement, bool is_critical)
{
    uint32_t place = judgement->problems_count;
    if (place == JUDGEMENT_PROBLEMS_MAX) {
        place--;
    } else {
        judgement->problems_count++;
    }
    while (is_critical && place > 0 && !judgement->problems[place - 1].is_critical) {
        judgement->problems[place] = judgement->problems[place - 1];
        place--;
    }
    return &judgement->problems[place];
}

struct judgement_problem *problem_add(struct judgement *judgement, bool is_critical, const char *code,
                                      uint64_t node_id, const char *format, ...)
{
    struct judgement_problem *problem = make_room(judgement, is_critical);
    va_list arguments;
    problem->is_critical = is_critical;
    (void)snprintf(problem->code, sizeof problem->code, "%s", code);
    problem->node_id = node_id;
    problem->advice[0] = '\0';
    va_start(arguments, format);
    (void)vsnprintf(problem->text, sizeof problem->text, format, arguments);
    va_end(arguments);
    const size_t size = strlen(problem->text);
    if (size >= 2 && strcmp(problem->text + size - 2, "..") == 0) { /* a quoted reason has its own */
        problem->text[size - 1] = '\0';
    }
    return problem;
}

void problem_advise(struct judgement_problem *problem, enum advice advice)
{
    (void)advice_format(advice, (struct advice_places){.node = problem->node_id}, problem->advice);
}

void judgement_note(struct judgement *judgement, const char *code, uint64_t node_id, enum advice advice,
                    const char *format, ...)
{
    char text[JUDGEMENT_TEXT_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    problem_advise(problem_add(judgement, false, code, node_id, "%s", text), advice);
}

static bool has_text(const struct judgement *judgement, const char *text)
{
    for (uint32_t i = 0; i < judgement->problems_count; i++) {
        if (strcmp(judgement->problems[i].text, text) == 0) {
            return true;
        }
    }
    return false;
}

void judgement_take_problems(struct judgement *judgement, const struct judgement *from, const char *code)
{
    for (uint32_t i = 0; i < from->problems_count; i++) {
        const struct judgement_problem *problem = &from->problems[i];

        if (strcmp(problem->code, code) == 0 && !has_text(judgement, problem->text)) {
            *make_room(judgement, problem->is_critical) = *problem;
        }
    }
}

void judgement_drop_problems(struct judgement *judgement, const char *code)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < judgement->problems_count; i++) {
        if (strcmp(judgement->problems[i].code, code) != 0) {
            judgement->problems[kept++] = judgement->problems[i];
        }
    }
    judgement->problems_count = kept;
}

bool judgement_has(const struct judgement *judgement, const char *code, uint64_t node_id)
{
    for (uint32_t i = 0; i < judgement->problems_count; i++) {
        const struct judgement_problem *problem = &judgement->problems[i];

        if (strcmp(problem->code, code) == 0 && (node_id == 0 || problem->node_id == node_id)) {
            return true;
        }
    }
    return false;
}
