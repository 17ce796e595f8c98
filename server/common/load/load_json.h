/* load_json.h: what RAFT TOP answers, and /status.json has as `top`. Programs read it: fields are added, and
 * never changed. */
#ifndef LOAD_JSON_H
#define LOAD_JSON_H

#include "json_text.h"
#include "node_view.h"

/* `name`: as for json_text_open(). */
void load_json_write(struct json_text *json, const char *name, const struct node_view *view);

#endif
