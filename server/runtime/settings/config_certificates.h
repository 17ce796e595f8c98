/* config_certificates.h: what is wrong with the certificates that a node uses, and with those in its files.
 *
 * A warning has an event, for the log and for scripts. `warnings` of RAFT STATUS adds a name that tells the
 * exact case and its setting, as in "ca-has-expired@tls-ca-cert-file". advice.c has a row for each.
 */
#ifndef CONFIG_CERTIFICATES_H
#define CONFIG_CERTIFICATES_H

#include "config.h"
#include "tls_span.h"

struct certificate_warning {
    const char *event;
    const char *name, *setting; /* NULL: the event says all */
    const char *reason;
};

typedef void certificate_warn(void *context, const struct certificate_warning *warning);

/* Reads the files. `in_force` NULL: the node does not run yet, and would use those. */
void config_certificates_check(const struct config *config, const struct tls_context *in_force,
                               certificate_warn *warn, void *context);
/* Only the dates of those in use. It reads nothing. */
void config_certificates_check_dates(const struct config *config, const struct tls_spans *spans,
                                     int64_t now_s, certificate_warn *warn, void *context);

#endif
