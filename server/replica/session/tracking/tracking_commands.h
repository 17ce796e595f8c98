/* tracking_commands.h: CLIENT TRACKING, CACHING and TRACKINGINFO.
 *
 * Libraries send CLIENT CACHING before each read of a long pipeline. If it waited for the replies before it,
 * as other local commands do, each read would need a read index of its own. So it marks the next request when
 * it arrives, and is answered ahead of its turn.
 */
#ifndef TRACKING_COMMANDS_H
#define TRACKING_COMMANDS_H

#include "client.h"
#include "command_call.h"

/* For command_context: one of the three, or RESET, for which it writes no reply. */
void tracking_commands_run(struct command_context *context);

/* After a request has arrived: sets client->caching for the next one. `call->command` may be NULL.
 * `is_accepted`: it was neither refused nor queued for EXEC. */
void tracking_commands_note_arrival(struct replica_client *client, const struct command_call *call,
                                    bool is_accepted);
/* True: the request was a CLIENT CACHING that fits the client's mode, and is answered. */
bool tracking_commands_answer_ahead(struct replica_client *client, uint64_t number,
                                    const struct command_call *call);
/* It is a CLIENT CACHING that fails with the tracking options of now. */
bool tracking_commands_is_bad_caching(const struct replica_client *client, const struct command_call *call);

#endif
