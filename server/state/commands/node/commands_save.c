/* commands_save.c: SAVE, BGSAVE, BGREWRITEAOF and LASTSAVE.
 *
 * Every answered write is in the logs of a majority. What Redis calls saving is a checkpoint here, as in
 * INFO: the node that was asked writes its changes from memory to the data's file.
 */
#include "command_local.h"
#include "command_text.h"
#include "node_rows.h"
#include "node_view.h"

/* The session has asked for the checkpoint, and has waited for it. If that was cut short, the log on this
 * node's disk is enough. */
void command_save(struct command_context *context)
{
    if (context->local->node->checkpoint_lacks_space) {
        reply_error(context->reply,
                    "ERR this node's disk has no room for a checkpoint. Answered writes are in the log");
    } else if (!context->local->copies.is_local) {
        reply_error(context->reply,
                    "ERR SAVE was ended before this node had all writes on its disk. A majority has them");
    } else {
        reply_simple(context->reply, "OK");
    }
}

/* A checkpoint that runs is no reason for an error, as it is in Redis: nodes begin them by themselves. */
void command_bgsave(struct command_context *context)
{
    if (context->arguments_count > 2 ||
        (context->arguments_count == 2 && !command_word_is(&context->arguments[1], "schedule"))) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    const bool is_in_transaction = context->session.run_inside != NULL;
    context->local->begin_checkpoint(context->session.handle);
    reply_simple(context->reply,
                 is_in_transaction ? "Background saving scheduled" : "Background saving started");
}

void command_bgrewriteaof(struct command_context *context)
{
    const bool is_in_transaction = context->session.run_inside != NULL;
    context->local->begin_checkpoint(context->session.handle);
    reply_simple(context->reply, is_in_transaction ? "Background append only file rewriting scheduled"
                                                   : "Background append only file rewriting started");
}

void command_lastsave(struct command_context *context)
{
    reply_integer(context->reply,
                  (int64_t)(context->local->node->wall_clock_ms - context->local->node->checkpoint_age_ms) /
                      1000);
}
