/* service_manager.h: what starts this process as a service, and waits until it is ready: systemd, for
 * example. */
#ifndef SERVICE_MANAGER_H
#define SERVICE_MANAGER_H

/* Nothing happens where nobody waits. */
void service_manager_tell_ready(void);
/* deploy/kvd-setup looks for these words, and deletes the CA's key. */
void service_manager_tell_removed(void);

#endif
