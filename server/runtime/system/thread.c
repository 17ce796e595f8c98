/* thread.c: see thread.h. */
#include "thread.h"

#include <signal.h>
#include <stdlib.h>

static void set_mask(const sigset_t *blocked, sigset_t *before)
{
    if (pthread_sigmask(SIG_SETMASK, blocked, before) != 0) {
        abort();
    }
}

int thread_create_without_signals(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                                  void *context)
{
    sigset_t all, before;
    (void)sigfillset(&all);
    set_mask(&all, &before);
    const int result = pthread_create(thread, attributes, run, context);
    set_mask(&before, NULL);
    return result;
}
