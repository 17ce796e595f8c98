/* application.c: see application.h. */
#include "application.h"

#include "batch.h"
#include "replica_state.h"

void application_note_running(const struct replica *replica, struct skip_place place,
                              const struct command *command)
{
    if (replica->options.running != NULL) {
        *replica->options.running =
            command == NULL ? (struct running_command){0}
                            : (struct running_command){place.index, place.number, command->opcode};
    }
}

void application_put_batch_back(struct replica *replica)
{
    if (replica->application->batch != NULL) {
        batch_put_back(replica, replica->application->batch);
        replica->application->batch = NULL;
    }
}

void application_drop_entry(struct replica *replica)
{
    struct application *application = replica->application;

    if (replica->is_within_entry) {
        application_put_batch_back(replica);
        entry_commands_clear(&application->commands);
        raft_payload_unref(application->entry.payload);
    }
    byte_buffer_deinit(&application->events.waiting);
    replica->is_within_entry = replica->is_within_command = replica->is_stuck = false;
}
