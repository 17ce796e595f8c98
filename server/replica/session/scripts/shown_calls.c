/* shown_calls.c: how MONITOR at another node learns what a script has called.
 *
 * That node says with the request that it has monitors. Then the leader leaves their lines in a note behind
 * the script's writes. Only the client's node looks at it (monitors.c). The lines count for none of the
 * script's limits, so they have their own.
 */
#include "scripting.h"
#include "scripting_internal.h"

#include "command_text.h"
#include "monitors.h"

enum { SHOWN_BYTES_MAX = 1024 * 1024 }; /* of one job */

void shown_calls_note(struct scripting *scripting, const struct command_call *call)
{
    struct script_job *job = &scripting->job;
    if (!job->shows_calls) {
        return;
    }
    const size_t before = byte_buffer_size(&job->shown);
    const bool may_fit = command_call_size(call) <= SHOWN_BYTES_MAX;
    if (may_fit) {
        monitors_write_call(&job->shown, call);
    }
    if (!may_fit || job->shown_bytes + byte_buffer_size(&job->shown) > SHOWN_BYTES_MAX) {
        job->shown.end = job->shown.start + before;
        command_text_append(&job->shown, "[%u lua] \"(more calls)\"\r\n", (unsigned)call->database);
        job->shows_calls = false;
    }
}

void shown_calls_record(struct scripting *scripting)
{
    struct script_job *job = &scripting->job;
    if (byte_buffer_size(&job->shown) > 0) {
        job->shown_bytes += byte_buffer_size(&job->shown);
        (void)script_output_add_note(scripting, SCRIPT_NOTE_MONITOR_LINES, argument_of_buffer(&job->shown));
    }
    byte_buffer_deinit(&job->shown);
}
