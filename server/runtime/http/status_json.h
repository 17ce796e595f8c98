/* status_json.h: the state of the cluster as /status.json shows it. Pure.
 *
 * Programs read it: fields are added, and never changed.
 */
#ifndef STATUS_JSON_H
#define STATUS_JSON_H

#include "byte_buffer.h"
#include "verdict.h"

void status_json_write(struct byte_buffer *text, const struct node_view *view, const struct verdict *verdict);

#endif
