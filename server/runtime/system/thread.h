/* thread.h: starts threads that leave all signals to the loop's thread. */
#ifndef THREAD_H
#define THREAD_H

#include <pthread.h>

/* As pthread_create(). Not for threads that read LMDB's files: they need the handlers of fatal_signals.h. */
int thread_create_without_signals(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                                  void *context);

#endif
