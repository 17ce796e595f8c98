/* move_tasks.h: one function for each enum move_task. `kvd` is a wire that has not been opened yet. */
#ifndef MOVE_TASKS_H
#define MOVE_TASKS_H

#include "wire.h"

_Noreturn void import_from_file(struct move *move, struct wire *kvd);
_Noreturn void import_from_server(struct move *move, struct wire *kvd);
_Noreturn void import_users(struct move *move, struct wire *kvd);
_Noreturn void import_abort(struct move *move, struct wire *kvd);
_Noreturn void check_source(struct move *move, struct wire *kvd);
_Noreturn void export_to_file(struct move *move, struct wire *kvd);
_Noreturn void export_to_server(struct move *move, struct wire *kvd);
_Noreturn void diff_keys(struct move *move, struct wire *kvd);
_Noreturn void switch_to_kvd(struct move *move, struct wire *kvd);
_Noreturn void switch_back(struct move *move, struct wire *kvd);
_Noreturn void pull_keys(struct move *move, struct wire *kvd);
_Noreturn void upload_backups(struct move *move, struct wire *kvd);
_Noreturn void download_moment(struct move *move);
_Noreturn void list_backups(struct move *move);

#endif
