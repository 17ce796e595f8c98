/* load_meter.h: measures where this node's time goes, and who causes its load (server/common/load).
 *
 * A call that is long or large always counts. Of the others a random part counts for all: the busier the
 * node, the smaller that part. A command counts where it runs for its client. What a script calls counts only
 * for its keys, and of a transaction only the commands inside count. What kvd asks itself does not count.
 */
#ifndef LOAD_METER_H
#define LOAD_METER_H

#include "command_call.h"
#include "load_history.h"
#include "time_histogram.h"

enum { LOAD_METER_LONG_NS = 200 * 1000, LOAD_METER_LARGE_BYTES = 32 * 1024 };

struct load_meter {
    uint64_t random, skip_mask;                 /* one of skip_mask + 1 calls is taken */
    uint64_t calls, calls_before;               /* estimates for this second, and for the last one */
    uint64_t script_ns;                         /* of the script that runs: so much has been counted */
    struct load_table tables[LOAD_KINDS_COUNT]; /* of this second */
    struct load_times times;                    /* the same */
    struct load_gateways gateways;              /* the same */
    struct time_histogram stages[STAGES_COUNT]; /* since the start */
    struct load_history history;                /* of all members */
};

static inline void load_meter_note_stage(struct load_meter *meter, enum load_stage stage, uint64_t ns)
{
    meter->times.stages[stage].count++;
    meter->times.stages[stage].ns += ns;
    time_histogram_add(&meter->stages[stage], ns, 1);
}

bool load_meter_may_be_own(const struct command *command);

/* The archive or the HTTP port has sent it for its own work. */
static inline bool load_meter_is_own(const struct client_info *client, const struct command *command)
{
    return client->is_own && load_meter_may_be_own(command);
}

/* For how many calls this one stands. 0: it does not count. */
static inline uint64_t load_meter_draw(struct load_meter *meter)
{
    meter->random = meter->random * UINT64_C(6364136223846793005) + 1;
    return (meter->random >> 48 & meter->skip_mask) == 0 ? meter->skip_mask + 1 : 0;
}

struct load_sample {
    uint64_t calls;           /* that it stands for */
    uint64_t ns, reply_bytes; /* of one */
};

void load_meter_note_call(struct load_meter *meter, const struct command_context *context,
                          const struct client_info *client, struct load_sample sample);
/* A script has run for so long, and goes on in a later turn. */
void load_meter_note_script_part(struct load_meter *meter, const struct command_call *call,
                                 const struct client_info *client, uint64_t ns);
/* Appends the report, and begins the next second. */
void load_meter_end_second(struct load_meter *meter, uint64_t span_ms, struct byte_buffer *report);
void load_meter_deinit(struct load_meter *meter);

#endif
