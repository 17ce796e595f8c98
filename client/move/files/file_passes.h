/* file_passes.h: the two passes over all input files, with their keys and their commands. */
#ifndef FILE_PASSES_H
#define FILE_PASSES_H

#include "findings.h"
#include "input_files.h"
#include "steps.h"

/* Writes nothing. Damage ends kvcli; with --salvage it ends the files. True: they have commands. */
bool file_passes_check(struct input_files *files, struct findings *findings);
/* From the position of the steps on. */
void file_passes_import(struct input_files *files, bool has_commands, struct steps *steps);

#endif
