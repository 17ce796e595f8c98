/* keyspace.c: see keyspace.h. */
#include "keyspace.h"

#include "allocate.h"
#include "text.h"

static void add_line(struct byte_buffer *lines, const struct wire *wire, struct info_database database)
{
    const struct move *move = wire->move;
    if (move->has_one_database && database.number != wire_database_for(wire, move->database)) {
        return;
    }
    text_append_format(lines, "db%lu:keys=%lu,expires=%lu\r\n",
                       move->has_one_database ? move->database : database.number, database.keys_count,
                       database.expiring_count);
}

/* Any of the keys may expire. */
static void count_each(struct wire *wire, struct byte_buffer *lines)
{
    enum { DATABASES_MAX = 1024 };
    for (uint64_t number = 0; number < DATABASES_MAX; number++) {
        if (wire->database != number && answer_failed(wire_ask(wire, "SELECT %lu", number))) {
            return;
        }
        wire->database = number;
        const uint64_t count = answer_number(wire_demand(wire, "DBSIZE"));
        if (count > 0) {
            add_line(lines, wire, (struct info_database){number, count, count, 0});
        }
    }
}

const struct answer *keyspace_ask(struct wire *wire)
{
    struct byte_buffer lines = {0};
    const struct answer *info = wire_ask(wire, "INFO keyspace");
    const bool has_section = !answer_failed(info) && strcasestr(answer_text(info), "# Keyspace") != NULL;
    if (wire->is_kvd && answer_failed(info) && !wire->is_broken) {
        MOVE_FAIL(wire->move, "kvd refuses INFO: %s", info->text);
    }
    if (wire->is_kvd || info_keys_count(info) > 0) {
        FOR_EACH_DATABASE (database, info) {
            add_line(&lines, wire, database);
        }
    } else if (!has_section || answer_number(wire_ask(wire, "DBSIZE")) > 0) {
        count_each(wire, &lines);
    }
    if (!wire->is_broken) {
        answer_deinit(&wire->answer);
        wire->answer =
            (struct answer){.type = ANSWER_STRING, .text = allocate_format("%s", text_c_string(&lines))};
        wire->answer.size = strlen(wire->answer.text);
    }
    byte_buffer_deinit(&lines);
    return &wire->answer;
}
