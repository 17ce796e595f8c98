/* fatal_signals.h: a last word before a signal ends the process.
 *
 * LMDB maps its files into memory and believes what stands in its own pages: one that was altered or cut
 * short, or that the disk does not give any more, ends the process by a signal. That cannot be prevented, but
 * it can be said. The data is blamed only where the signal points to it. And whoever finds a node gone learns
 * which signal it was, whoever sent it.
 */
#ifndef FATAL_SIGNALS_H
#define FATAL_SIGNALS_H

/* A SIGBUS for a page of the log or the map, and a SIGSEGV or a failed assertion in LMDB's own code: a line
 * on standard error. Then a node starts again to look at its files (self_repair.h), and another command exits
 * with 6 (REPLICA_EXIT_CORRUPT). A SIGBUS for any other file: a line, and exit code 5. All others that
 * end a process by default: a line; then the process ends by the signal, and leaves a core where it would
 * have left one. But these are ignored: SIGUSR1 and SIGUSR2, which programs that make logs turn over send to
 * whatever writes one; and SIGXFSZ, so that a write beyond `ulimit -f` fails as one does on a full disk. A
 * signal that somebody looks after already, as sanitizers do, stays theirs. */
void fatal_signals_explain(void);

#endif
